"""The summaries and examples in docs/openapi.yaml."""

import jsonschema
import pytest
from herald_harness.http import openapi

OPERATIONS = {operation["operationId"]: operation for path in openapi()["paths"].values() for operation in path.values()}
BINARY = "application/vnd.sqlite3"


def check_example(content):
    """Checks the first media type. Any other media types are aliases with the same schema."""
    media, body = next(iter(content.items()))
    if media != BINARY:
        schema = {**body["schema"], "components": openapi()["components"]}
        jsonschema.Draft202012Validator(schema).validate(body["example"])


def test_every_operation_has_its_own_short_summary():
    summaries = [operation["summary"] for operation in OPERATIONS.values()]
    assert len(set(summaries)) == len(summaries)
    assert all(0 < len(summary) <= 40 and summary[0].isupper() for summary in summaries), summaries


@pytest.mark.parametrize("name", OPERATIONS)
def test_every_body_has_an_example_that_matches_its_schema(name):
    operation = OPERATIONS[name]
    for body in [operation.get("requestBody", {}), *operation["responses"].values()]:
        if "content" in body:
            check_example(body["content"])


def test_the_error_example_matches_its_schema():
    check_example(openapi()["components"]["responses"]["Problem"]["content"])
