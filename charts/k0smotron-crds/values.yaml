# The same value as for the chart k0smotron: all, or standalone.
mode: all
certManager:
  # The same value as for the chart k0smotron. cert-manager then injects the CA of the conversion webhook.
  enabled: false
