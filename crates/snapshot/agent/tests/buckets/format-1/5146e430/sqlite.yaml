apiVersion: k0smotron.io/v1beta2
kind: Snapshot
metadata:
  name: sqlite
spec:
  clusterName: shop
  stored:
    format: 1
    s3:
      bucket: backups
      secretName: s3
    encryptionSecretName: key
    path: team/shop/sqlite-0123abcd.age
    sha256: aeb4f34bcf61c4131d1ba9b3996aa2e9db54ae050dd6482a3c28e191fc3699da
    size: 37258
    takenAt: "2026-06-01T00:01:00Z"
    storage: sqlite
    version: v1.36.3+k0s.0
    endpoint: 192.0.2.1:6443
    dataID: d
    sealedKeys: >-
      YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBsWWtnemFKSWluTkU3SXNuNGthbDh0VVB6MXVGL0pxR0svNXVKVlE0SWhNCjhyOGZmK1lCUzV3cTA3VnFqODhWVUdDcHEyNGFSU1U0dWJERjZvUkVJd00KLT4gfVFaLUwvLWdyZWFzZSBuNWdRaSA7N3orfnRxIF03IGlgIWo3CkNWNTRScEVXMEhwSGVqMnRUMGZNUnpnWDZNbXlqT3JkS0NWelBHanExZ2F2ZXY4dzcvSE1sa0dpCi0tLSB4WjlYWHFaRDlydHhxRnVZUFpwRDNYV0FNMUMzZUN0U0ZzaFM3WDV4VkhRClTNSuHXcO0R5BeyTwfVax2B2keMkqGboaWyTVaGbZfDMGnxM99LVbbsEawlnOQBx1SZZRGe7j0akLyDkoNf+cqu/GgE9mRXuIQZJjZNFiH4vDni9aH2Fz9UHtBhRgkKxhPFIZdTXLstEQTue3egM8MMe6k8L/xr+kTzSNPz2bkTEA8yWswqbR5WnS3YA8DhvR8Z5WCcKx6A2gell/r51Wv1ycyatbq4QFg2KWbLPaAg25LZe4SovtfAuWyHHI/TuVbRG6pnBhD5OjAp0H8yNPEKQ/NQKVaZzRc1VOoIiIP4q7317+U6+7zBlFPgPU7NpcQB4ImAJS4sNg2BscpEuefRl1IjJwguIfwv3n9h5Vyomqqaaa5bE5ga8Z9K2SvpNiLBzZs7i2f6eyLXxZymtsAIvwfpRjF3yyFToyhN5r/1WanbufWOnev54hEKxmgGw60w3hDRIQSN23SWHlc6FYjCkPGNlGVtqERdXqizfowtKFQzYA7t2T9HF9GcvLk6OFpxFxnfPVkCIBHzYI79N/HrcshdyUxE+eUu4C0ETYAr07XsBp6h/rMFnPickyiO0j8WUl810blJ2hWTvrtMoeI=
