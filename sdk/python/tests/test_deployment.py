import re
import ssl
import subprocess
import sys

import pytest
import urllib3
from conftest import REPOSITORY, free_base_port, refused, running


@pytest.fixture(scope="module")
def secure(tmp_path_factory):
    with running(tmp_path_factory.mktemp("secure"), "--secure", "--strong-shards=1") as node:
        node.kv("user", "set", "shop", "--write", "strong")
        yield node, node.kv("user", "token", "shop")


def test_tls_with_a_token(connect, secure):
    node, token = secure
    url = node.url.replace("http:", "https:")
    tls = ssl.create_default_context(cafile=node.directory / "certs/ca.crt")
    db = connect(url, token=token, tls=tls)
    db.transact(lambda tx: tx.put(db.keyspace("strong"), "a", "1"))
    assert db.keyspace("strong").get("a") == "1" and db.session().text()
    with refused("PERMISSION_DENIED"):
        db.keyspace("eventual").put("a", "1")
    with refused("UNAUTHENTICATED"):
        connect(url, tls=tls).keyspace("strong").get("a")
    with refused("CERTIFICATE_UNTRUSTED") as untrusted:
        connect(url, token=token).keyspace("strong").put("a", "2")
    assert "CERTIFICATE_VERIFY_FAILED" in str(untrusted.value)


def blocks(path, node):
    text = re.sub(r"http://127.0.0.1:760\d", node.url, (REPOSITORY / path).read_text(encoding="utf-8"))
    return re.findall(r"```python\n(.*?)```", text, re.DOTALL)


@pytest.mark.parametrize(
    "page", ["sdk/python/README.md", *(f"docs/clients/python{topic}.md" for topic in ("", "-transactions", "-indexes"))]
)
def test_the_examples_print_what_their_comments_say(node, page):
    program = "\n".join(blocks(page, node)).replace(".connect(", ".connect(timeout=60, urls=")
    printed = subprocess.check_output([sys.executable, "-c", program], cwd=REPOSITORY / "sdk/python/src", text=True)
    assert printed.splitlines() == re.findall(r"print\(.*\)  # (.*)", program) != []


def test_the_cookie_recipe_runs(node, tmp_path):
    [recipe] = [block for block in blocks("docs/clients/python-web.md", node) if "FastAPI(" in block]
    (tmp_path / "shop.py").write_text(recipe)
    port = free_base_port()
    command = [sys.executable, "-m", "uvicorn", f"--app-dir={tmp_path}", f"--port={port}", "shop:app"]
    with subprocess.Popen(command, cwd=REPOSITORY / "sdk/python/src", stderr=subprocess.PIPE, text=True) as server:
        try:
            assert any("Uvicorn running" in line for line in server.stderr)
            url = f"http://127.0.0.1:{port}/carts/ann"
            cookie = urllib3.request("PUT", url + "?item=rope", timeout=60).headers["Set-Cookie"].split(";")[0]
            assert cookie.startswith("capstan=AQ")
            assert urllib3.request("GET", url, headers={"Cookie": cookie}, timeout=60).json() == {"item": "rope"}
            for corrupt in ("capstan=AAAA", "capstan=a!b"):
                response = urllib3.request("GET", url, headers={"Cookie": corrupt}, timeout=60)
                assert response.status == 400 and "Max-Age=0" in response.headers["Set-Cookie"]
        finally:
            server.terminate()
