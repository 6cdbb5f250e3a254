"""Django's cache with the defaults of django-redis, as tests/lib/applications.py runs it."""
import os

from django.conf import settings
from django.core.cache import cache

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache",
                                       "LOCATION": os.environ["REDIS_URL"]}})

singly = {f"single{number}": number for number in range(20)}
for key, value in singly.items():
    cache.set(key, value)
assert cache.get_many([*singly, "missing"]) == singly
print("get_many works", flush=True)

together = {f"page{number}": ["text", number] for number in range(20)}
cache.set_many(together)
assert cache.get_many(together) == together
