"""What happens to one customer, from connecting it to forgetting it."""
