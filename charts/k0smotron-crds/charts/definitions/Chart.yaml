# Helm stores a release in one Secret of at most 1 MiB, with the files of the chart but not those of its subcharts.
apiVersion: v2
name: definitions
version: 0.0.0
description: The bundles that the templates of the parent chart read.
