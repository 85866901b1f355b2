"""What a customer reads and does with its set-up link."""
import os
from datetime import datetime
from functools import cached_property
from typing import Any, Container

from world import World, wait_until


class Page:
    def __init__(self, world: World, directory: str) -> None:
        self.world = world
        self.directory = directory
        self.path = f"/directories/{directory}"

    @cached_property
    def link(self) -> str:
        return self.world.token("setup", directory=self.directory, may_map=True)

    def __call__(self, method: str, path: str, body: Any = None,
                 expected: int | None = None) -> Any:
        return self.world.api(method, path, body, expected=expected, token=self.link)

    def warnings(self, kinds: Container[str] | None = None) -> list[dict[str, Any]]:
        standing = self("GET", self.path)["warnings"]
        return [one for one in standing if kinds is None or one["kind"] in kinds]

    def new_token(self, **members: Any) -> str:
        body = {"name": f"scim-{os.urandom(6).hex()}", "role": "write", "directory": self.directory}
        return self("POST", "/tokens", body | members)["token"]

    def tokens(self) -> list[int]:
        return [one["id"] for one in self("GET", "/tokens") if one["role"] == "write"]

    def revoke(self, tokens: list[int]) -> None:
        for token in tokens:
            self("DELETE", f"/tokens/{token}")

    def last_refusal(self, status: int) -> float:
        """Returns its time, or 0."""
        refusals = self("GET", f"{self.path}/refusals")
        return max((datetime.fromisoformat(one["time"]).timestamp()
                    for one in refusals if one["status"] == status), default=0)

    def await_refusal(self, status: int, after: float) -> None:
        wait_until(lambda: self.last_refusal(status) > after, "the refusal on the page", pause_s=1)
