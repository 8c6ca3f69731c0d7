"""Generates values that match or violate a JSON schema of docs/openapi.yaml. The jsonschema library confirms each value."""

import random
from collections.abc import Callable, Container, Iterator
from typing import Any

import jsonschema

from .http import published_openapi

Schema = dict[str, Any]

TEXTS = ["", " ", "a", "Ann", "0", "-1", "true", "null", "*", "@", ",", "a,b,,a", "../..", "%s%n%", "%00", "\0", "a\r\nb: c",
         "\"'\\", "<b>&amp;", "Schüler", "e\u0301", "\u202eabc", "\ufeff", "\U0010ffff", "👍", "9" * 25, "30d", '"1"', "bytes=1-2",
         "00000000-0000-0000-0000-000000000000", "ffffffff-ffff-4fff-bfff-ffffffffffff", "2024-02-29T23:59:59.999Z",
         "9999-99-99T99:99:99.999Z", "\x7f"]
# Text of these lengths in bytes ends near the end of common buffers, where a multibyte character may be cut.
LENGTHS = [31, 32, 63, 64, 65, 127, 128, 254, 255, 256, 257, 1024, 2048]
INTEGERS = [0, 1, 2, -1, 1000, 65536, 2**31 - 1, 2**31, 2**32, 2**53, 2**63 - 1, 2**63, 2**64, -2**63]
SAMPLE_OF_TYPE = {"null": None, "boolean": True, "integer": 7, "number": 0.5, "string": "not valid!", "array": [], "object": {}}
DEPTH_MAX = 4


def resolve(schema: Schema) -> Schema:
    return published_openapi()["components"]["schemas"][schema["$ref"].rpartition("/")[2]] if "$ref" in schema else schema


def matches(schema: Schema, value: Any) -> bool:
    return jsonschema.Draft202012Validator(resolve(schema) | {"components": published_openapi()["components"]}).is_valid(value)


class Generator:
    """`known` returns the value of an existing object for the name of a field or parameter, or None."""

    def __init__(self, dice: random.Random, known: Callable[[str], Any]) -> None:
        self.dice, self.known = dice, known

    def valid(self, schema: Schema, name: str = "", usual: Any = None) -> Any:
        """Returns a random value that matches the schema. It often keeps parts of `usual`, a value that the server accepts."""
        for _ in range(1000):
            if matches(schema, value := self._candidate(schema, name, usual, 0)):
                return value
        raise AssertionError(f"no generated value matches {schema}: add a sample to TEXTS")

    def text(self) -> str:
        if self.dice.random() < 0.75:
            return self.dice.choice(TEXTS)
        letter, length = self.dice.choice("xé語😀"), self.dice.choice(LENGTHS)
        count, rest = divmod(length, len(letter.encode()))
        return "x" * rest + letter * count

    def _candidate(self, schema: Schema, name: str, usual: Any, depth: int) -> Any:
        schema, dice = resolve(schema), self.dice
        if "oneOf" in schema:
            schema = schema | resolve(dice.choice(schema["oneOf"]))
        if "const" in schema:
            return schema["const"]
        if choices := schema.get("enum") or schema.get("x-extensible-enum"):
            return dice.choice(choices)
        types = schema.get("type", list(SAMPLE_OF_TYPE) if depth < DEPTH_MAX else "string")
        kind = types if isinstance(types, str) else dice.choice(types)
        if kind == "object":
            return self._object(schema, usual if isinstance(usual, dict) else {}, depth)
        if usual is not None and dice.random() < 0.7:
            return usual
        if kind == "array":
            count = dice.choice([0, 1, 1, 2, schema.get("maxItems", 5)])
            return [self._candidate(schema.get("items", {}), name, None, depth + 1) for _ in range(count)]
        if kind == "string":
            return (self.known(name) if dice.random() < 0.6 else None) or self.text()
        if kind == "integer":
            return dice.choice(INTEGERS + [schema[bound] for bound in ("minimum", "maximum") if bound in schema])
        return dice.choice({"null": [None], "boolean": [False, True], "number": [0.5, -1e308, 5e-324]}[kind])

    def _object(self, schema: Schema, usual: dict[str, Any], depth: int) -> dict[str, Any]:
        fields = schema.get("properties") or {name: {} for name in [*usual, self.text()]}
        return {name: self._candidate(field, name, usual.get(name), depth + 1) for name, field in fields.items()
                if name in schema.get("required", ()) or self.dice.random() < (0.9 if name in usual else 1.5 / (len(fields) + 1))}


def near_misses(schema: Schema, usual: Any, spared: Container[str] = ()) -> Iterator[Any]:
    """Yields variants of `usual` that each try to break one rule outside the fields in `spared`. Some still match the schema."""
    schema = resolve(schema)
    yield from SAMPLE_OF_TYPE.values()
    for bound, step in ("minimum", -1), ("maximum", 1):
        if bound in schema:
            yield schema[bound] + step
    for bound, step in ("minLength", -1), ("maxLength", 1):
        if bound in schema:
            yield "x" * (schema[bound] + step)
    if "items" in schema:
        item = usual[0] if usual else Generator(random.Random(0), lambda name: None).valid(schema["items"])
        yield from ([wrong] for wrong in near_misses(schema["items"], item))
        if "maxItems" in schema:
            yield [item] * (schema["maxItems"] + 1)
    if "properties" in schema:
        usual = usual or {}
        yield usual | {"unknown_field": 1}
        for name, field in schema["properties"].items():
            if name in usual:
                yield {other: value for other, value in usual.items() if other != name}
            if name not in spared:
                yield from (usual | {name: wrong} for wrong in near_misses(field, usual.get(name)))
