"""What differs from cluster to cluster comes from the config map and the secret `notes`."""

import os
from pathlib import Path

SECRET = Path("/run/secrets/notes")

SECRET_KEY = (SECRET / "key").read_text().strip()
ALLOWED_HOSTS = os.environ["ALLOWED_HOSTS"].split(",")
# Kubernetes sets this variable to the address of the Service `web`, which clients in the cluster may use in place of a name.
if "WEB_SERVICE_HOST" in os.environ:
    ALLOWED_HOSTS.append(os.environ["WEB_SERVICE_HOST"])
INSTALLED_APPS = ["notes"]
# Django's default middleware, without that for sessions, logins and messages.
MIDDLEWARE = [
    "django.middleware.security.SecurityMiddleware",
    "django.middleware.common.CommonMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.middleware.clickjacking.XFrameOptionsMiddleware",
]
ROOT_URLCONF = "notes.urls"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": os.environ["DATABASE_HOST"],
        "NAME": "notes",
        "USER": "notes",
        "PASSWORD": (SECRET / "password").read_text().strip(),
        "OPTIONS": {"connect_timeout": 5},
    }
}
