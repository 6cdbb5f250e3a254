"""HTTP requests to the members of a deployment."""
import base64
import http.client
import json
from typing import Any

from .configuration import ADMIN_PASSWORD
from .member import METRICS_PORT, Member
from .patience import NotYet


def fetch(member: Member, port: int, path: str, body: object = None) -> tuple[int, str]:
    login = base64.b64encode(f"admin:{ADMIN_PASSWORD}".encode()).decode()
    connection = http.client.HTTPConnection(member.host.address, port, timeout=3)
    try:
        connection.request("GET" if body is None else "POST", path,
                           None if body is None else json.dumps(body),
                           {"Authorization": f"Basic {login}", "Content-Type": "application/json"})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except http.client.HTTPException as error:
        raise ConnectionError(f"{member} broke off its answer: {error!r}") from error
    finally:
        connection.close()


def health(member: Member) -> tuple[int, str]:
    return fetch(member, METRICS_PORT, "/health")


def api(dashboard: Member, path: str, body: object = None) -> Any:
    status, text = fetch(dashboard, dashboard.port, f"/api/{path}", body)
    if status != 200:
        raise NotYet(f"the dashboard answers {path} with {status}: {text.strip()}")
    return json.loads(text)
