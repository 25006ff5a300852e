import asyncio
import pickle
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import TIMEOUT

import capstan


def owners(claims):
    return {row.key: row.value for row in claims.scan()}


def test_exactly_one_of_concurrent_claims_commits(db, name):
    claims, users = db.keyspace(name), db.keyspace("strong")
    emails = claims.unique()

    def register(user):
        try:
            db.transact(lambda tx: (tx.put(users, f"{name}/{user}", "x"), emails.claim(tx, "a@example.com", user)))
            return user
        except capstan.ValueTakenError as e:
            taken = pickle.loads(pickle.dumps(e))
            assert (taken.keyspace, taken.value) == (name, "a@example.com") and taken.owner not in str(taken)
            return taken.owner

    with ThreadPoolExecutor(4) as pool:
        [winner] = set(pool.map(register, ["user1", "user2", "user3", "user4"]))
    assert owners(claims) == {"a@example.com": winner}
    assert list(users.keys(prefix=name)) == [f"{name}/{winner}"]


def test_only_the_owner_moves_or_releases_a_value(db, name):
    claims = db.keyspace(name)
    emails = claims.unique()
    claims.put("a", "ann", ttl=3600)
    claims.put("b", "bob")
    db.transact(lambda tx: emails.move(tx, "a", "a", "ann"))
    assert claims.get_row("a").expires_at is None

    def keep_the_old_value(tx):
        with pytest.raises(capstan.ValueTakenError):
            emails.move(tx, "a", "b", "ann")

    db.transact(keep_the_old_value)
    assert not db.transact(lambda tx: emails.release(tx, "b", "ann"))
    assert owners(claims) == {"a": "ann", "b": "bob"}
    db.transact(lambda tx: (emails.move(tx, "a", "c", "ann"), emails.move(tx, "b", "d", "dan")))
    assert owners(claims) == {"b": "bob", "c": "ann", "d": "dan"}
    assert db.transact(lambda tx: emails.release(tx, "b", "bob")) and claims.get("b") is None
    with pytest.raises(TypeError, match="transaction"):
        emails.claim(db, "e", "eve")


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_claims_in_one_body_exclude_each_other_and_must_be_awaited(node, name):
    async def main():
        async with capstan.aio.connect(node.url, timeout=TIMEOUT) as db:
            claims = db.keyspace(name)
            emails = claims.unique()

            async def both(tx):
                return await asyncio.gather(*(emails.claim(tx, "a", user) for user in "12"), return_exceptions=True)

            async def forgetful(tx):
                emails.claim(tx, "a", "3")
                tx.put(claims, "b", "3")

            assert {type(each) for each in await db.transact(both)} == {type(None), capstan.ValueTakenError}
            with pytest.raises(RuntimeError, match="did not await"):
                await db.transact(forgetful)
            assert await claims.get("b") is None

    asyncio.run(main())
