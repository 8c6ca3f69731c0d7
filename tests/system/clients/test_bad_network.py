"""Every client library and the web UI in one seeded story on a bad network. HERALD_SEED repeats a run."""

import pytest
from herald_harness import eventually
from herald_harness.dice import new_dice
from herald_harness.network_story import PATIENCE, NetworkStory

EVENTS = ["kill", "stall", "cut", "end_session"]


@pytest.mark.long
@pytest.mark.parametrize("rounds", [1, 4])
def test_every_acknowledged_message_is_delivered_once_in_order_and_from_its_author(start, rounds):
    with NetworkStory(start, new_dice()) as story:
        story.play(EVENTS * rounds)
        story.hand_over()
        stored = story.history()
        for player in story.programs:
            eventually(lambda: len(player.received) >= len(stored), f"{player.name} has received everything", PATIENCE)
    assert story.history() == stored
    for text, message in stored.items():
        assert message["activity"]["authenticated_user"] == text.split()[1]
    for player in story.players:
        acknowledged = {text: outcome for text, outcome in player.outcomes.items() if isinstance(outcome, int)}
        assert {text: stored[text]["id"] for text in acknowledged} == acknowledged
        assert [text for text in stored if text in player.sent] == [text for text in player.sent if text in stored]
        assert player.received == list(stored), player.name
        # On a busy machine, a token can expire before its first use. The caller then gets the 401.
        refused = [why for why in player.outcomes.values() if not isinstance(why, int) and "has expired" not in why]
        assert len(acknowledged) > len(player.sent) / 3, player.name
        assert len(refused) <= 1 and all("nother user" in why for why in refused), player.name
    assert all(player.tokens > 2 for player in story.programs)
    assert len({fault for player in story.players for _, fault in player.proxy.log}) > 3
