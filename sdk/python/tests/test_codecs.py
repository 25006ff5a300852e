import inspect
import json
import re
from dataclasses import dataclass, field
from datetime import UTC, datetime
from decimal import Decimal
from enum import Enum
from uuid import UUID

import pydantic
import pytest
from conftest import REPOSITORY

import capstan
from capstan._values import field_bytes

VECTORS = REPOSITORY / "kv-proto/src/test/resources/io/capstan/testing/tuples.jsonl"


def instant(text):
    """Parses a time of any year, with the usual formula for days in the Gregorian calendar."""
    *parts, fraction = re.fullmatch(r"([-+]?\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)\.?(\d*)Z", text).groups()
    year, month, day, hour, minute, second = map(int, parts)
    year -= month <= 2
    days = year * 365 + year // 4 - year // 100 + year // 400 + (153 * ((month + 9) % 12) + 2) // 5 + day - 719469
    return capstan.Instant((days * 86400 + hour * 3600 + minute * 60 + second) * 10**9 + int(fraction.ljust(9, "0")))


def component(value):
    if not isinstance(value, dict):
        return value
    [(kind, text)] = value.items()
    return {"int": int, "double": float, "uuid": UUID, "time": instant}[kind](text)


@pytest.mark.parametrize("line", VECTORS.read_text(encoding="utf-8").strip().split("\n"))
def test_tuple_keys_match_the_shared_vectors(line):
    vector = json.loads(line)
    first, *rest = vector["tuple"]
    tag = first if isinstance(first, list) else []
    key = tuple(component(each) for each in (tag or [first]) + rest if each is not None)
    codec, stored = capstan.tuple_keys(len(tag)), vector["key"].encode()
    assert codec.encode(key) == stored
    assert codec.encode(codec.decode(stored)) == stored


def test_times_come_back_as_datetimes_unless_that_would_round_them():
    codec = capstan.tuple_keys()
    key = (datetime(1, 1, 1, 0, 0, 0, 1, UTC), capstan.Instant(1), instant("0000-02-29T01:02:03Z"))
    assert codec.decode(codec.encode(key)) == key
    assert codec.encode(key).endswith(b"%t0000-02-29T01:02:03.000000000Z#")


@pytest.mark.parametrize("key", ["ann", (), (True,), (2**63,), (datetime(2026, 1, 1),), (None,), ("\ud800",)])
def test_an_ambiguous_tuple_is_refused(key):
    with pytest.raises((TypeError, ValueError)):
        capstan.tuple_keys().encode(key)


@pytest.mark.parametrize("stored", [b"ann", b"{ann#}", b"%n1#", b"%r1ffffffffffffffff#", b"%tx#", b"\xff#"])
def test_only_the_canonical_text_is_a_tuple(stored):
    with pytest.raises(ValueError, match="tuple_keys"):
        capstan.tuple_keys().decode(stored)


class State(Enum):
    OPEN = "open"


@dataclass
class Line:
    price: Decimal
    note: str | None = None


@dataclass
class Order:
    id: UUID
    at: datetime
    state: State
    lines: list[Line] = field(default_factory=list)
    sizes: dict[int, tuple[int, ...]] = field(default_factory=dict)


def test_nested_dataclasses_keep_their_types():
    codec = capstan.json_of(Order)
    order = Order(UUID(int=1), datetime.now(UTC), State.OPEN, [Line(Decimal("0.10"), "é")], {1: (2, 3)})
    assert codec.decode(codec.encode(order)) == order
    assert capstan.json_of(Line).decode(b'{"price":"1","added_later":0}') == Line(Decimal(1))
    with pytest.raises(TypeError):
        capstan.json_of(Line).encode(Line(Decimal(1), note=5))


@dataclass
class Cash:
    amount: int


@dataclass
class Card:
    amount: int
    number: str = ""


@dataclass
class Voucher(Cash):
    pass


@dataclass
class Payment:
    means: Cash | Card | Voucher


def test_a_union_never_loses_fields_or_changes_its_member():
    codec = capstan.json_of(Payment)
    for means in (Cash(1), Card(1, "4111"), Card(1)):
        assert codec.decode(codec.encode(Payment(means))).means == means
    assert codec.decode(b'{"means":{"amount":1,"number":"4","added_later":0}}').means == Card(1, "4")
    with pytest.raises(TypeError, match="read back"):
        codec.encode(Payment(Voucher(1)))


def test_pydantic_models_are_validated():
    class User(pydantic.BaseModel):
        user_name: str = pydantic.Field(alias="userName")

    codec = capstan.json_of(User)
    assert codec.decode(codec.encode(User(userName="ann"))).user_name == "ann"
    with pytest.raises(ValueError):
        codec.decode(b"{}")


@pytest.mark.parametrize("name", capstan.aio.__all__)
def test_both_forms_have_the_same_interface(name):
    def interface(module):
        exported = getattr(module, name)
        members = inspect.getmembers(exported) if inspect.isclass(exported) else [(name, exported)]
        return {
            name: callable(member)
            and [(p.name, p.kind, p.default) for p in inspect.signature(member).parameters.values()]
            for name, member in members
            if not name.startswith("_")
        }

    assert interface(capstan) == interface(capstan.aio)


@pytest.mark.parametrize("encoded", ["+/8=", "-_8"])
def test_binary_fields_are_read_in_both_base64_alphabets(encoded):
    assert field_bytes({"value_base64": encoded}, "value") == b"\xfb\xff"
