"""Conversions between an application's keys and values, and stored bytes."""

import contextlib
import dataclasses
import json
import re
import typing
from collections.abc import Callable
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from functools import cache
from typing import Any, Protocol
from uuid import UUID

from ._errors import CodecError
from ._values import Change, Json, Previous, Row, field_bytes, instant


class Codec[T](Protocol):
    """A conversion of keys or values. Any object with these two methods is a codec."""

    def encode(self, value: T, /) -> bytes: ...

    def decode(self, data: bytes, /) -> T: ...


class _Functions[T]:
    def __init__(self, encode: Callable[[T], bytes], decode: Callable[[bytes], T]) -> None:
        self.encode = encode
        self.decode = decode


def _text(value: str) -> bytes:
    if not isinstance(value, str):
        raise TypeError(
            f"expected a str, not {type(value).__name__}; for other types, open the keyspace with a codec or"
            " key_codec, such as capstan.JSON, capstan.BYTES or capstan.tuple_keys()"
        )
    return value.encode()


def _bytes(value: bytes) -> bytes:
    if not isinstance(value, bytes | bytearray | memoryview):
        raise TypeError(f"capstan.BYTES expects bytes, not {type(value).__name__}")
    return bytes(value)


def plain(value: Any) -> Any:
    """Returns the JSON form of an object that the json module does not know."""
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, UUID | Decimal):
        return str(value)
    raise TypeError(f"a {type(value).__name__} has no JSON form; convert it, or use a Pydantic model")


def _labeled(value: Any) -> Any:
    return [type(value).__name__ if dataclasses.is_dataclass(value) else "", plain(value)]


def _json(value: Any, default: Callable[[Any], Any] | None = None) -> bytes:
    text = json.dumps(value, separators=(",", ":"), ensure_ascii=False, allow_nan=False, default=default)
    return text.encode()


TEXT: Codec[str] = _Functions(_text, bytes.decode)
BYTES: Codec[bytes] = _Functions(_bytes, bytes)
JSON: Codec[Any] = _Functions(_json, json.loads)


def json_of[T](model: type[T]) -> Codec[T]:
    """Returns a codec that stores a dataclass or a Pydantic model as JSON."""
    pydantic = getattr(model, "model_validate_json", None)
    if pydantic is None and not dataclasses.is_dataclass(model):
        raise TypeError(f"{model!r} is neither a dataclass nor a Pydantic model; use capstan.JSON")

    def decode(data: bytes) -> T:
        return typing.cast(T, pydantic(data) if pydantic else _typed(model, json.loads(data)))

    def encode(value: Any) -> bytes:
        if not isinstance(value, model):
            raise TypeError(f"expected a {model.__name__}, not {type(value).__name__}")
        if pydantic:
            return str(typing.cast(Any, value).model_dump_json(by_alias=True, round_trip=True)).encode()
        data = _json(value, plain)
        # Dataclasses do not check their fields, and JSON does not name the member of a union.
        if _json(decode(data), _labeled) != _json(value, _labeled):
            raise TypeError(
                f"this {model.__name__} would be read back as another value; give each field its annotated type,"
                " and each member of a union different fields or a Literal field"
            )
        return data

    return _Functions(encode, decode)


@cache
def _field_types(model: Any) -> dict[str, Any]:
    hints = typing.get_type_hints(model)
    return {field.name: hints[field.name] for field in dataclasses.fields(model)}


def _instance(model: Any, value: Json) -> Any:
    hints = _field_types(model)
    fields = {name: _typed(hints[name], each) for name, each in value.items() if name in hints}
    later = {field.name for field in dataclasses.fields(model) if not field.init}
    instance = model(**{name: each for name, each in fields.items() if name not in later})
    for name in later & fields.keys():
        object.__setattr__(instance, name, fields[name])
    return instance


def _distance(stored: Any, converted: Any) -> tuple[int, bool]:
    """Ranks a member of a union by the stored fields that it drops, and then by whether it is exact."""

    def dropped(before: Any, after: Any) -> int:
        if isinstance(before, dict) and isinstance(after, dict):
            return sum(dropped(each, after[name]) if name in after else 1 for name, each in before.items())
        if isinstance(before, list) and isinstance(after, list):
            return sum(map(dropped, before, after, strict=False))
        return 0

    again = json.loads(_json(converted, plain))
    return dropped(stored, again), again != stored


def _typed(hint: Any, value: Any) -> Any:
    """Converts parsed JSON to the annotated type. Ignores unknown fields, which a newer writer may add."""
    hint = getattr(hint, "__supertype__", hint)
    origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    if hint is Any or (origin is typing.Literal and value in arguments):
        return value
    if origin is typing.Union:
        members = []
        for option in arguments:
            with contextlib.suppress(TypeError, ValueError, ArithmeticError):
                members.append(_typed(option, value))
        if members:
            return members[0] if len(members) == 1 else min(members, key=lambda each: _distance(value, each))
    elif dataclasses.is_dataclass(origin) and isinstance(value, dict):
        return _instance(origin, value)
    elif origin is tuple and isinstance(value, list) and arguments and arguments[-1] is not ...:
        return tuple(_typed(kind, each) for kind, each in zip(arguments, value, strict=True))
    elif origin in (list, tuple) and isinstance(value, list):
        return origin(_typed(arguments[0] if arguments else Any, each) for each in value)
    elif origin is dict and isinstance(value, dict):
        keys, values = arguments or (Any, Any)
        return {int(k) if keys is int else _typed(keys, k): _typed(values, v) for k, v in value.items()}
    elif hint in (date, datetime) and isinstance(value, str):
        return hint.fromisoformat(value)
    elif hint in (UUID, Decimal) and isinstance(value, str | int | float):
        return hint(str(value))
    elif isinstance(origin, type) and issubclass(origin, Enum):
        return hint(value)
    elif type(value) is hint or (hint is float and type(value) is int):
        return value
    raise TypeError(f"cannot convert {value!r:.80} to {hint}; correct the field, or use a Pydantic model")


_RECIPE = re.compile(rb"\{[^}]+\}(rate/buckets|rate|queue|(?:lock|election|queue)/.*)", re.DOTALL)


class Format[K, V]:
    """The codecs of a keyspace's keys and values."""

    def __init__(self, keys: Codec[K], values: Codec[V]) -> None:
        for codec in (keys, values):
            if not (hasattr(codec, "encode") and hasattr(codec, "decode")):
                raise TypeError(f"{codec!r} is not a codec; use one such as capstan.JSON or capstan.json_of(Order)")
        self.keys = keys
        self.values = values

    def key(self, key: bytes) -> K:
        try:
            return self.keys.decode(key)
        except Exception as e:
            raise CodecError("CODEC", f"the key_codec cannot decode the key {key!r:.200}: {e}") from e

    def value(self, key: bytes, value: bytes) -> V:
        try:
            return self.values.decode(value)
        except Exception as e:
            raise CodecError("CODEC", f"the codec cannot decode the value of {key!r:.200}: {e}") from e

    def row(self, fields: Json) -> Row[K, V]:
        key = field_bytes(fields, "key") or b""
        value = self.value(key, field_bytes(fields, "value") or b"")
        return Row(self.key(key), value, fields["version"], instant(fields.get("expires_at")))

    def change(self, fields: Json) -> Change[K, V]:
        key, value = field_bytes(fields, "key") or b"", field_bytes(fields, "value")
        return Change(
            fields["op"],
            self.key(key),
            None if value is None else self.value(key, value),
            fields.get("version"),
            fields.get("cause"),
            instant(fields.get("time")),
            instant(fields.get("expires_at")),
            self._previous(key, field_bytes(fields, "previous")) if "existed" in fields else None,
        )

    def _previous(self, key: bytes, value: bytes | None) -> Previous[V]:
        try:
            return Previous(None if value is None else self.value(key, value))
        except CodecError as e:
            return Previous(error=e.message)

    def is_visible(self, fields: Json) -> bool:
        """Returns false for a row of a lock, queue or rate limiter that the codecs cannot decode.

        An application may itself use a key such as {loan}rate, so the key's shape does not decide alone.
        """
        key, value = field_bytes(fields, "key") or b"", field_bytes(fields, "value")
        recipe = _RECIPE.fullmatch(key)
        if recipe is None:
            return True
        if _RESERVED.fullmatch(recipe[1]):
            return False
        try:
            self.key(key)
            if value is not None:
                self.value(key, value)
        except CodecError:
            return False
        return True


_RESERVED = re.compile(rb"rate/buckets|(lock|election)/capstan\.(holder|alive)")
