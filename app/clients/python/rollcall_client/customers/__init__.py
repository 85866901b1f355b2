"""Operations on one customer: connecting it, applying its webhooks, and deleting its data."""
