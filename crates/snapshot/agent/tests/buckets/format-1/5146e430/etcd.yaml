apiVersion: k0smotron.io/v1beta2
kind: Snapshot
metadata:
  name: etcd
spec:
  clusterName: shop
  stored:
    format: 1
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
      YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBnR2Rrdnhwc2NmRysvcjRjRFR0NUZXUm5uSng1bjI3ejI4TWp6UFI0T1FzCi82UWdDRmcxMHRsbmZULzRZR0xaUjdJY0gyNzVuTW9yenQyU3NqbS80Y0UKLT4gSC1ncmVhc2UgJWVIMClrSHMgOi1OPjMgQ0BDIFsxY35uSQoKLS0tIDRhRytZK2VzRWl5R1hwZjg2MFdWZGVreGlNK2FKUGtiQkpGOXc5NE1sakUK2SNfFcGx8xy4Nvv42m/9qY49ae6FG/XyTxvWnkJsFZh3FdXbWsGRm2h09N8zUrZC+x/RMB9Wet3rJPMOwe4GoPT9GbPh7oQss0m49bYcoHT69t+d68RMuSCudIYNk+Z/NGvnkSvZGe4OG8JRIE5yoo40Jn5euMUTsTYplwl1l0Rw2GH9THSx1TEKgwAeJcCLNJ/3boKMVMIuXazCGvNjmF7Xi5ZVb7Vi5p0E19GR4XgCU3UGvJxsJDCDDaL330OnuJ4h5IInXyd5ryLFx7+wFpdmTyMvRvewL1+dOy8T5RJ9zmefAwfS0RJ8nQOUUyZTfZoLaX2ZJyGFmUATLcM8LIhmtxYV/VPyD/vcynrWKkEOURG1SRKA6Zj0bP5g4wi6e1qdYwqY/YZBDVKpQCvlkFaKMY5d+PzwGekY5NAHX8HN63Jo4m4sAPXvq4Lp8VrH/jcoRPlzxUdwimfH+N8wk4vANfPzc6fHMUyp9c15NO7REUVdFb0Ysodqaoc/GFsSAAt+huXOKeMZGkTDaDVw0EbIvaXGFAR+VjgsRnK4lJvL8+tXynl/raRUic5lJJjhKP5uiw5YOOue9TehOHHKPA==
