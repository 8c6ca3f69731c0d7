"""docs/openapi.yaml: its summaries, examples and schemas, and a client that is generated from it."""

import functools
import re
import subprocess

import jsonschema
import pytest
import yaml
from herald_harness import needs
from herald_harness.daemons import node_modules
from herald_harness.http import ROOT, Answer, Http, check_answer, openapi, validate
from herald_harness.sse import Reader

OPERATIONS = {operation["operationId"]: operation for path in openapi()["paths"].values() for operation in path.values()}
BINARY = "application/vnd.sqlite3"


def check_example(content):
    """Checks the first media type. Any other media types are aliases with the same schema. Binary bodies have no example."""
    media, body = next(iter(content.items()))
    if media != BINARY and body["schema"].get("format") != "binary":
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


# --- valid YAML ---------------------------------------------------------------------------------------------------


class StrictLoader(yaml.CSafeLoader):
    """PyYAML keeps the last of two equal keys, but YAML forbids them, and client generators refuse the whole file."""

    def construct_mapping(self, node, deep=False):
        keys = [key.value for key, _ in node.value]
        if repeated := sorted({key for key in keys if keys.count(key) > 1}):
            raise yaml.YAMLError(f"the mapping in line {node.start_mark.line + 1} repeats {repeated}")
        return super().construct_mapping(node, deep)


@pytest.fixture(scope="module")
def published():
    """The document as clients get it. openapi() returns it with closed schemas."""
    return yaml.load((ROOT / "docs/openapi.yaml").read_bytes(), StrictLoader)


def test_the_file_and_the_served_document_have_no_repeated_key(published, shared):
    with Http(shared) as http:
        assert yaml.load(http.get("/openapi.yaml").body, StrictLoader) == published
    with pytest.raises(yaml.YAMLError, match="line 2 repeats .'403'"):
        yaml.load('responses:\n  "403": {}\n  403: {}\n', StrictLoader)


# --- schemas ------------------------------------------------------------------------------------------------------


def mappings(document, node):
    """Yields every mapping in a part of the document, including those that it refers to."""
    if isinstance(node, dict):
        yield node
        if "$ref" in node:
            yield from mappings(document, functools.reduce(dict.get, node["$ref"].split("/")[1:], document))
    if isinstance(node, (dict, list)):
        for child in node.values() if isinstance(node, dict) else node:
            yield from mappings(document, child)


def parts(document, name):
    """Returns the mappings below one field of every operation."""
    operations = [operation for path in document["paths"].values() for operation in path.values()]
    return list(mappings(document, [operation.get(name) for operation in operations]))


def test_response_schemas_permit_unknown_fields(published):
    objects = [schema for schema in parts(published, "responses") if "properties" in schema]
    assert objects and not [schema for schema in objects if schema.get("additionalProperties") is False]


def test_request_schemas_refuse_unknown_fields_except_in_messages_and_passkeys(published):
    schemas = published["components"]["schemas"]
    exempt = [schemas["Activity"], *mappings(published, [schemas["SlackMessage"], schemas["Passkey"]])]
    objects = [schema for schema in parts(published, "requestBody") if schema.get("type") == "object" and schema not in exempt]
    assert objects and not [schema for schema in objects if schema.get("additionalProperties") is not False]


def test_files_are_described_as_bytes_and_are_attached_by_their_ids():
    for name in "writeFile", "setAvatar", "setLogo":
        assert OPERATIONS[name]["requestBody"]["content"]["application/octet-stream"]["schema"].get("format") == "binary"
    [files] = [one for one in OPERATIONS["postActivity"]["parameters"] if one["name"] == "files"]
    assert files["schema"] == {"type": "string"}


def test_every_integer_states_its_size(published):
    """Generators for Java, C# and Go use 32 bits for an integer without a format."""
    integers = [schema for schema in mappings(published, published)
                if isinstance(schema.get("type"), (str, list)) and "integer" in schema["type"]]
    assert integers and not [schema for schema in integers
                             if schema.get("format") not in ("int32", "int64") and schema.get("maximum", 2**31) >= 2**31]


@pytest.mark.parametrize("name, documented, addition", [
    ("Accepted", {"authenticated_user": "ida"}, {"surprise": 1}),
    ("MessagePage", {"messages": [], "authors": {}, "next": None}, {"authors": {"x": {"login": "", "name": "", "surprise": 1}}}),
    ("Problem", {"type": "urn:herald:problem:busy", "title": "", "status": 503, "code": "busy"}, {"code": "surprise"}),
    ("MessageEvents", {"changed": "rooms"}, {"surprise": 1}),
], ids=["field", "nested field", "error code", "event"])
def test_clients_accept_an_addition_that_the_tests_reject(published, name, documented, addition):
    jsonschema.Draft202012Validator({"$ref": f"#/components/schemas/{name}", **published}).validate(documented | addition)
    validate(name, documented)
    with pytest.raises(jsonschema.ValidationError, match="surprise"):
        validate(name, documented | addition)


def test_the_harness_rejects_a_response_with_an_undocumented_field():
    response = Answer(200, [("content-type", "application/json")], b'{"status":"live","surprise":1}')
    with pytest.raises(jsonschema.ValidationError, match="surprise"):
        check_answer("GET", "/health/live", response)


# --- a generated client -------------------------------------------------------------------------------------------

# These lines follow the example of docs/develop/api.md. They compile only if the generated types are precise.
TYPE_CHECKS = """
import type { components } from "./herald-api.js";
type Events = components["schemas"]["MessageEvents"];
export const sequence = (event: NonNullable<Events["room"]>): number => event.name[1];
// @ts-expect-error: a new user needs a login.
export const incomplete = () => herald.POST("/v1/identities", { body: { password: "x" } });
export const signIn = () => herald.POST("/v1/sessions", { body: { login: "ida", password: "x" } });
"""


@pytest.mark.open
@pytest.mark.long
def test_a_generated_typescript_client_compiles_and_publishes_a_message(start, tmp_path):
    (tmp_path / "node_modules").symlink_to(node_modules("client-generator"))

    def node(*words):
        needs.program("node")
        done = subprocess.run(["node", *words], cwd=tmp_path, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    server = start()
    address = f"http://127.0.0.1:{server.http_port}"
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": "ida", "password": "correct horse battery"}).status == 201
    [example] = re.findall(r"```ts\n(.*?)```", (ROOT / "docs/develop/api.md").read_text(), re.S)
    (tmp_path / "client.mts").write_text(example.replace("http://127.0.0.1:3781", address) + TYPE_CHECKS)

    node("node_modules/.bin/openapi-typescript", f"{address}/openapi.yaml", "--default-non-nullable=false", "-o", "herald-api.ts")
    node("node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022", "client.mts")
    assert node("client.mjs") == "published as ida\n"
    received = start.keep(Reader(server, "?last=1")).event()[1]
    assert received["activity"] == {"type": "Note", "content": "Hello", "authenticated_user": "ida"}
