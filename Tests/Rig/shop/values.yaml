# The stand-in for kubelet knows pods by these labels.
pod: web
hook: hook
greeting: hello
env: []
# Whether the chart looks its password up, or generates a new one each time.
keepsPassword: true
password: ""
secret: true
claim: false
cart: {}
size: 1Gi
recreate: false
budget: false
podHook: ""
certificate: false
token: false
