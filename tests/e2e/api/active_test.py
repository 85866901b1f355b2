"""`active` in the bodies of /users."""
from typing import Any

from scim import Answer, Directory, Object, events, request, same, without_warnings
from vendor import bearer

ANN = {"name": "Ann", "email": "ann@example.org"}
LEE = {"name": "Ann Lee", "email": "lee@example.org"}
OFF, ON = {"active": False}, {"active": True}


def _ask(d: Directory, method: str, body: Any = None, status: int = 200,
         headers: Object | None = None) -> Answer:
    answer = request(method, f"{d.root}/users/1", body, d.bearer | (headers or {}))
    same(answer.status, status)
    return answer


def _add(d: Directory, user: Object) -> Object:
    answer = request("POST", f"{d.root}/users", user)
    same(answer.status, 201)
    return answer.json


def _is_allowed(d: Directory, query: str = "id=1") -> bool:
    return request("GET", f"{d.root}/access?{query}").json["allowed"]


def _types(d: Directory) -> list[str]:
    return [event["type"] for event in without_warnings(events(d.root)[0])]


def test_patch_deactivates_and_reactivates(d: Directory) -> None:
    ann = _add(d, ANN)
    for body, shown in (OFF, ann | OFF), (ON, ann):
        first = _ask(d, "PATCH", body)
        same([first.json, _ask(d, "GET").json], [shown, shown])
        same([_is_allowed(d), d.get("1")["active"]], [body["active"]] * 2)
        same(request("GET", d.root).json["active_users"], int(body is ON))
        inactive = d.send(200, "GET", "/Users?filter=active+eq+false", headers=bearer(d, "read"))
        same(inactive.json["totalResults"], int(body is OFF))
        for idle in body, {"active": None}, shown:
            same(_ask(d, "PATCH", idle).headers["ETag"], first.headers["ETag"])
    same(_types(d), ["user.created", "user.deactivated", "user.reactivated"])


def test_put_deactivates_and_never_reactivates(d: Directory) -> None:
    d.user(title="Cook")
    for body in LEE | OFF, LEE | ON, LEE, LEE | {"active": None}:
        same(_ask(d, "PUT", body).json, {"id": 1} | LEE | OFF)
    same([_is_allowed(d), d.get("1")["active"], d.get("1")["title"]], [False, False, "Cook"])
    same(_types(d), ["user.created", "user.deactivated"])


def test_post_ignores_the_member(d: Directory) -> None:
    for value in False, "no":
        assert "active" not in _add(d, {"name": "Ann", "active": value})


def test_a_refusal_changes_nothing(d: Directory) -> None:
    _add(d, ANN)
    _add(d, LEE)
    wrong: list[Any] = ["false", "true", 0, 1, [], {}]
    for method in "PUT", "PATCH":
        _ask(d, method, LEE | OFF, 409)
        _ask(d, method, ANN | OFF, 412, {"If-Match": '"1"'})
        for value in wrong:
            detail = _ask(d, method, {"name": "Eve", "active": value}, 422).json["detail"]
            assert detail.startswith("active: it must be true, false or null"), detail
    same(_types(d), ["user.created"] * 2)


def test_a_repeated_reactivation_lets_no_later_leaver_in(d: Directory) -> None:
    d.user(active=False)
    first = _ask(d, "PATCH", ON, headers={"Idempotency-Key": "back"}).json
    _ask(d, "PATCH", OFF)
    same(_ask(d, "PATCH", ON, headers={"Idempotency-Key": "back"}).json, first)
    assert not _is_allowed(d)


def test_the_user_name_goes_on_following_the_email(d: Directory) -> None:
    _add(d, ANN)
    steps: list[tuple[Object, bool]] = [(LEE | OFF, False), (ANN, False), (LEE | ON, True)]
    for body, is_active in steps:
        _ask(d, "PATCH", body)
        same(d.get("1")["userName"], body["email"])
        same(_is_allowed(d, f"userName={body['email']}"), is_active)


def test_a_scim_write_without_active_keeps_the_leaver_out(d: Directory) -> None:
    _add(d, ANN)
    _ask(d, "PATCH", OFF)
    same(d.put("1", {"userName": "ann"})["active"], False)


def test_a_leaver_loses_groups_if_the_directory_says_so(d: Directory) -> None:
    same(request("PATCH", d.root, {"leavers_lose_groups": True}).status, 200)
    _add(d, ANN)
    for number in range(60):
        d.group("1", name=f"team{number}")
    same(_ask(d, "PATCH", LEE | OFF).json, {"id": 1} | LEE | OFF)
    same(_types(d).count("group.member_removed"), 60)
