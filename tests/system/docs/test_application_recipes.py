"""The suite cannot run these applications, so it checks that their recipes keep the steps that are easy to miss."""

import re

import pytest
from herald_harness.pages import ROOT


@pytest.mark.parametrize("application, step", [
    ("Nextcloud", "occ user:disable UUID"), ("Nextcloud", r"user_oidc\W+8\.11"), ("Immich", "phone's browser.*signs out"),
    ("Grafana", "Rename .*`admin`"), ("Jellyfin", "Library Access"),
])
def test_a_recipe_covers_its_known_pitfall(application, step):
    page = (ROOT / "docs/admin/common-applications.md").read_text(encoding="utf-8")
    recipe = page.split(f"\n## {application}\n")[1].split("\n## ")[0]
    assert re.search(step, " ".join(recipe.split()))
