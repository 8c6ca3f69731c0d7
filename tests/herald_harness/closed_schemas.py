"""The published response schemas are open, so that clients accept the fields and values of later versions. The tests
validate against closed schemas, so that the server sends nothing that the document omits."""


def closed(node):
    """Returns a copy of an OpenAPI document, or of a part of it, whose schemas permit only what they list."""
    if isinstance(node, list):
        return [closed(item) for item in node]
    if not isinstance(node, dict):
        return node
    copy = {"enum" if key == "x-extensible-enum" else key: closed(value) for key, value in node.items()}
    if "properties" in copy:
        copy.setdefault("additionalProperties", False)
    return copy
