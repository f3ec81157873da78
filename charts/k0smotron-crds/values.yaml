# The same value as for the chart k0smotron: all, or standalone.
mode: all
