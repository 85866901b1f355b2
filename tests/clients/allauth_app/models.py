"""The guide's models for allauth, whose table `EmailAddress` replaces the column `verified`."""
from django.contrib.auth.base_user import AbstractBaseUser, BaseUserManager
from django.db import models


class Login(AbstractBaseUser):
    USERNAME_FIELD = "email"
    email = models.EmailField(unique=True, null=True)
    name = models.TextField()
    is_active = models.BooleanField(default=True)
    is_staff = models.BooleanField(default=False)
    objects = BaseUserManager()


class Membership(models.Model):
    org = models.SlugField()
    login = models.ForeignKey(Login, models.CASCADE)
    role = models.TextField(default="member")

    class Meta:
        constraints = [models.UniqueConstraint(fields=["org", "login"], name="one_membership")]
