"""The routes. Authlib signs people in by OpenID Connect, with one client for each customer."""

from os import environ
from typing import Any

from authlib.integrations.starlette_client import OAuth, OAuthError
from fastapi import Depends, FastAPI, HTTPException, Request
from fastapi.responses import RedirectResponse
from rollcall_client import Account
from sqlalchemy import select
from sqlalchemy.ext.asyncio import AsyncSession
from starlette.middleware.sessions import SessionMiddleware

from access import current_account, engine, router, sign_in
from tables import members

app = FastAPI()
app.add_middleware(SessionMiddleware, secret_key=environ["SESSION_SECRET"])
app.include_router(router)

oauth = OAuth()
oauth.register(
    environ["CUSTOMER"],
    server_metadata_url=environ["OIDC_ISSUER"].rstrip("/") + "/.well-known/openid-configuration",
    client_id=environ["OIDC_CLIENT_ID"],
    client_secret=environ["OIDC_CLIENT_SECRET"],
    client_kwargs={"scope": "openid email profile", "timeout": 60},
)


def client_of(customer: str) -> Any:
    client = oauth.create_client(customer)
    if not client:
        raise HTTPException(404, "There is no such customer.")
    return client


@app.get("/login/{customer}")
async def login(request: Request, customer: str) -> Any:
    return_url = str(request.url_for("callback", customer=customer))
    return await client_of(customer).authorize_redirect(request, return_url)


@app.get("/callback/{customer}")
async def callback(request: Request, customer: str) -> RedirectResponse:
    try:
        token = await client_of(customer).authorize_access_token(request)
    except OAuthError as error:
        raise HTTPException(400, str(error))
    await sign_in(request, customer, token["userinfo"])
    return RedirectResponse("/me")


@app.get("/me")
async def me(account: Account = Depends(current_account)) -> dict[str, Any]:
    async with AsyncSession(engine) as db:
        found = await db.execute(select(members).filter_by(id=int(account.id)))
        return dict(found.mappings().one())
