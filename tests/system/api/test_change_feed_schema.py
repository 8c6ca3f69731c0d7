"""The OpenAPI document names every event that the change feed can send."""

import re

import yaml
from herald_harness.server import ROOT

ROW = re.compile(r'X\(\w+, +\d+, +"(\w+)", +\w+, +\d+, +\w+, +(\w+),')


def test_the_schema_of_a_change_lists_every_kind_that_has_an_audience():
    rows = ROW.findall((ROOT / "src/wire/change_kinds.h").read_text(encoding="utf-8"))
    visible = {name for name, audience in rows if audience not in ("NO_EVENT", "NOBODY")}
    document = yaml.load((ROOT / "docs/openapi.yaml").read_text(encoding="utf-8"), yaml.CSafeLoader)
    assert set(document["components"]["schemas"]["Change"]["properties"]["kind"]["x-extensible-enum"]) == visible, \
        "list the kind in the schema Change (src/http/schemas.c), and regenerate docs/openapi.yaml"
