"""The models that the guide for Django imports, on the tables of schema.sql."""
from django.db import models


class Login(models.Model):
    email = models.EmailField(unique=True)
    name = models.TextField()
    verified = models.BooleanField(default=False)
    is_staff = models.BooleanField(default=False, db_column="staff")
    password = models.TextField()

    class Meta:
        db_table = "logins"


class Membership(models.Model):
    number = models.AutoField(primary_key=True)
    org = models.SlugField()
    login = models.ForeignKey(Login, models.CASCADE, db_column="login")
    role = models.TextField(default="member")

    class Meta:
        db_table = "memberships"
