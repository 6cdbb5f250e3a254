memory: 1.5Gi
copies: 1
storage: {size: 2.5Gi}
requests: {restart: now}
roles: {proxies: {pods: {}}}
services: {main: {type: NodePort}}
