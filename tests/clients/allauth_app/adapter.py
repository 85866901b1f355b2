"""The pages of allauth.mfa need the package fido2, so the cases use only that app's table."""
from allauth.account.adapter import DefaultAccountAdapter


class Adapter(DefaultAccountAdapter):
    def get_login_stages(self) -> list[str]:
        return [stage for stage in super().get_login_stages() if ".mfa." not in stage]
