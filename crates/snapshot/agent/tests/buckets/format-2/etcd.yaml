# Sealed with age, as docs/snapshot-format.md describes. Its file is ../format-1/5146e430/etcd.age, because only the keys differ.
apiVersion: k0smotron.io/v1beta2
kind: Snapshot
metadata:
  name: etcd
spec:
  clusterName: shop
  stored:
    format: 2
    s3:
      bucket: backups
      secretName: s3
    encryptionSecretName: key
    path: team/shop/etcd-0123abcd.age
    sha256: 7e5ac3a0773afc75b02f5beab50db8f25dd82ba045e0c4519a4d276aceb1acfa
    size: 20869
    takenAt: "2026-06-01T00:01:00Z"
    storage: etcd
    version: v1.36.3+k0s.0
    etcdVersion: "3.7.1"
    endpoint: 192.0.2.1:6443
    dataID: d
    sealedKeys: >-
      YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSB5SzN3ZmNOZ2NBenhnNE9wMVdlMkZYLzZoOGsyam0rdndnZzR4WUl6dXdnCmJOSDRDbUtLcVY0TzF2czh3MjNjUUkyTVVrdHBtTlFEMCtFS0hrbHRPekkKLS0tIDk0OUlCMStyUEl4MnRxNzlHRVZRbHpBUFk5bzd4Uzd0ZnZMdWZESW1va28KtviwL2gZCc0jW1IeQ92G4anbaOY2oQAyGLmeaR7RmoN+GCPbklthIKlqnRxlWDs5P5KM6dMjNItyFssl2RCDgMM+hUKlrEnDc6S555NhVgJalK8FS66Z5Vs+cMxlCeEE1Qw+raeD/8FKZE8kZd2xcIPAKx04+lUS98RdaAfM7487tZlzOEH9r7u6yPkzfJ/xsnoxlKwlm8O+n6aWkQiD9AuV/G+xsFtVaY/VCqfa/DN6BP4BIRwmm6TrLSSmZLr//NLkIMUFBzjE66V+x5Jxomycxh/Zr5BGCnjmxpZO42d1nv9+Lox2xWwq4j6qj6knG3AMB2ll2R8WLiLPWjXPrHDJSAb/Wso5NYP3o+O26zd1E/QoKqciObTI345nLhmD0ikdeIV1d0fZ69KvFblVk6o0B23RyiVlNqX5WKoLuYFmBnsIQy2riWL9MBD8e27IcUwVlAcZxOUFsELITPL5H6FM1vKc7Crt/V1uzbvWzoTREq3TIe6cGkpIqOQx/1JMaeoXwrofMI2/HR0S1TIMpq8etQzTpu0fozXEG2iMiWME2LEXy4a3iivKO5m2slGYTDXh10HgiIyg+k8LEu6bZ1v3k0Be3172Wxfvb5i/r+Y/LD9XXmbnQp9vpDhHYQwRy4nloG9IVd3XSNe6hE/fbrYGwN0p2U3ZdVE6NWS+dmeCEkAQbr2EeGTYYwJhVKF5eDH6jzXfwLHcqGoeUCUfqFtW0QoW6gN9LHT83hPFPmdiOXmy/qpYMclc9EXjvem9TJMUtm0+Tbh7ilZNbQkyoTJJSRBkeWTC3Olaw+lA6HzckoUZAuW33EEwRcngtEuM6mr07go6KCEfDvBxthNzQ73PUEIL5z1nIS5pVZl9iwqBNVQwb8RTZpGwaToJnQn4UnUQMDYt7TkaqssE4KAXgYgvp87pcWMc40cwuv4+C0NtuRsvvnPbsSI3m8aVa6IeJ+tUdoYS4p9s3nPh4VCdALLn3y0tkz5SyawfM906XdIIB9CU/zxsMFNHQ0A+8W9qtVbBNLcYH9cR3wSi/Bq4nqZIluw5gB5447o4cEoaWAlBgp1Xsm0D/P7OsMnSm52o2Y4No5NLVRilBVKQqhl2DqwOwTYKeEV1nGo/kOmgbP4kZRAnWEQWUe/ydwi5Tb4+U8za49KrsZ2CnGcXS5+Hjb/oXrK5dI/rOXLo007qBTDZSp7t2GB8XnrQ8tsvvXCsyOd5Hqt4OouJeZpRmqfw+7k2YtFwR8rAbE6cgvhLbQ0KhmsXOQaBI0Ds5+A2sI2VZGd4j42aMeqpEYj8cJ+ydizjd+2ZgtA=
