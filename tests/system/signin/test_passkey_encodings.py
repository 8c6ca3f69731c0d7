"""The server finds a new passkey's public key in its CBOR, because some password managers supply it in no other form."""

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from herald_harness.factors import ADDRESS, Passkey, Site, cookie_of, credentials_of, refusal
from herald_harness.openid import b64


def head(major, number):
    return bytes([major << 5 | number]) if number < 24 else bytes([major << 5 | 25]) + number.to_bytes(2, "big")


class Raw(bytes):
    """These bytes are already encoded."""


def cbor(value):
    if isinstance(value, Raw):
        return value
    if isinstance(value, int):
        return head(0, value) if value >= 0 else head(1, -1 - value)
    if isinstance(value, dict):
        return head(5, len(value)) + b"".join(cbor(label) + cbor(item) for label, item in value.items())
    return head(2, len(value)) + value if isinstance(value, bytes) else head(3, len(value)) + value.encode()


def cose(key):
    if isinstance(key, ed25519.Ed25519PrivateKey):
        return {1: 1, 3: -8, -1: 6, -2: key.public_key().public_bytes_raw()}
    numbers = key.public_key().public_numbers()
    if isinstance(key, rsa.RSAPrivateKey):
        return {1: 3, 3: -257, -1: numbers.n.to_bytes(key.key_size // 8, "big"), -2: numbers.e.to_bytes(3, "big")}
    return {1: 2, 3: -7, -1: 1, -2: numbers.x.to_bytes(32, "big"), -3: numbers.y.to_bytes(32, "big")}


def attestation(data, statement=Raw(b"\xa0")):
    return cbor({"fmt": "none", "attStmt": statement, "authData": data})


@pytest.fixture
def site(start):
    return Site(start(address=ADDRESS), ADDRESS)


def submit(site, user, cookie, passkey, key, fields):
    client, data = passkey._data("webauthn.create", site.challenge("passkey", cookie)["challenge"], flags=0xC5)
    data += bytes(16) + len(passkey.id).to_bytes(2, "big") + passkey.id + cbor(key) + cbor({"credProtect": 2})
    response = {name: value and b64(value) for name, value in ({"clientDataJSON": client} | fields(data)).items()}
    created = {"id": b64(passkey.id), "response": response}
    return site.send(cookie, "POST", credentials_of(user), {"kind": "passkey", "passkey": created})


def test_a_passkey_without_a_usable_public_key_field_signs_its_user_in(site):
    user = site.add_user()
    cookie = site.sign_in(user)
    forms = (lambda data: {"attestationObject": attestation(data)},
             lambda data: {"attestationObject": attestation(data, {"x5c": Raw(b"\x81" + cbor(bytes(5000)))}),
                           "authenticatorData": ""},
             lambda data: {"authenticatorData": data, "publicKey": None},
             lambda data: {"authenticatorData": data, "publicKey": b"not DER"})
    for key in (ec.generate_private_key(ec.SECP256R1()), ed25519.Ed25519PrivateKey.generate(),
                rsa.generate_private_key(65537, 2048)):
        for form in forms:
            passkey = Passkey(user, key)
            assert submit(site, user, cookie, passkey, cose(key), form).status == 201
            cookie = cookie_of(site.use_passkey(passkey))


def test_malformed_cbor_and_unsupported_keys_are_refused(site):
    user = site.add_user()
    cookie, passkey = site.sign_in(user), Passkey(user)
    good = cose(passkey.key)

    def reason(key, wrap=attestation):
        response = submit(site, user, cookie, passkey, key, lambda data: {"attestationObject": wrap(data)})
        assert 400 <= response.status < 500 and refusal(response)[2] == "passkey", response
        return response.json["detail"]

    huge = [bytes([first]) + b"\xff" * 8 for first in (0x5B, 0x9B, 0xBB)]
    for statement in *huge, b"\x81" * 8 + b"\0", b"\x9f\xff", cbor(bytes(8192)):
        assert "malformed" in reason(good, lambda data, statement=statement: attestation(data, Raw(statement)))
    for wrap in (lambda data: attestation(data)[:-1], lambda data: attestation(data) + b"\0",
                 lambda data: attestation(data[:40]), lambda data: attestation(data + bytes(4096)),
                 lambda data: cbor({b"authData": data}), lambda data: b"\xa1"):
        assert "malformed" in reason(good, wrap)
    repeated = Raw(b"\xa6" + cbor(good)[1:] + cbor(1) + cbor(2))
    for key in good | {-3: bytes(32)}, good | {-2: b"short"}, good | {-2: 5}, repeated, 7:
        assert "malformed" in reason(key)
    # In 64 bits, these numbers would wrap around to the right values.
    too_large = good | {3: Raw(b"\x1b" + b"\xff" * 7 + b"\xf9")}, good | {1: Raw(b"\x3b" + b"\xff" * 7 + b"\xfd")}
    edwards = cose(ed25519.Ed25519PrivateKey.generate())
    for key in (good | {3: -35}, good | {-1: 2}, cose(rsa.generate_private_key(65537, 1024)), edwards | {-1: 7},
                edwards | {3: -7}, good | {1: 3}, good | {3: Raw(b"\xc1\x26")}, *too_large):
        assert "not supported" in reason(key)
    assert site.kinds(user) == []
