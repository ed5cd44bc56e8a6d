apiVersion: v1
kind: Namespace
metadata: {name: notes}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: notes, namespace: notes}
data:
  ALLOWED_HOSTS: notes.example.com,web,web.notes,localhost,127.0.0.1 # A port forward uses the last two.
  DATABASE_HOST: db
  DJANGO_SETTINGS_MODULE: notes.settings
  PYTHONPATH: /srv
