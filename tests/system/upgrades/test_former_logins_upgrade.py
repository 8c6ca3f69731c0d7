"""Release 0.5.0 reserved the logins of deleted users only while an application existed. These reservations still count."""

from herald_harness.factors import ADDRESS
from herald_harness.importer import Importer
from herald_harness.recorded_data import RecordedData
from herald_harness.site_files import Site


def test_an_import_refuses_the_logins_that_were_reserved_even_after_the_last_application_is_gone(start, home, tmp_path):
    """Each list has a deleted and an erased user. The application `wiki` was added between the two lists."""
    def count_refused(name, *options):
        return importer.report(recorded.facts[name], *options, columns="uuid=uuid").count("herald app release")

    recorded = RecordedData("d1793ab4/former_logins", tmp_path)
    importer = Importer("command", start(address=ADDRESS, **recorded.options), home, tmp_path)
    assert (count_refused("unreserved", "preview"), count_refused("reserved")) == (0, 2)
    Site(importer.server, home).apply({"apps": {"wiki": {"absent": True}}})
    assert count_refused("reserved") == 2
