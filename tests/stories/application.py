"""All that a story knows of the vendor's application, for one customer."""


class Application:
    def __init__(self, world, customer):
        self.call, self.customer = world.app, customer

    def use_issuer(self, number):
        self.call("customer", self.customer, number)

    def add_account(self, email, name, roles):
        return self.call("account", self.customer, email, name, *roles)

    def connect(self, key_claim):
        self.call("connect", self.customer, key_claim)

    def profiles(self, sessions):
        """Awaits the webhooks. Returns `id`, `user_id` and `roles` for each session, or None."""
        return self.call("revisit", self.customer, sessions)

    def sign_in(self, claims_of_people):
        """Returns the people's sessions and their profiles. Both have None for a refusal."""
        return self.call("signInAndVisit", self.customer, claims_of_people)

    def refuse_webhooks(self, refuses):
        self.call("refuseWebhooks", self.customer, refuses)

    def warnings(self):
        """Returns the server's kinds that the library's callback has begun and not ended."""
        rows = self.call("query", "SELECT kind FROM warnings WHERE customer = ?", self.customer)
        return [row["kind"] for row in rows if not row["kind"].startswith("second_account:")]

    def user_id(self, account):
        row, = self.call("query", "SELECT user_id FROM accounts WHERE id = ?", account)
        return row["user_id"]
