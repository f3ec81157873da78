# Audit rules for tests/security.rs. The scenario security-audit gives them to a real API server too.
valid:
- {level: None}
- {level: Metadata, users: ["a\"b\n{{ c }} $(d) é\u007f"], userGroups: [g], verbs: [get], namespaces: [""]}
- {level: Request, nonResourceURLs: ["*", /, "/*", "/api*"], resources: [], namespaces: []}
- {level: RequestResponse, resources: [{}, {group: ""}, {group: 1-a.k8s.io, resources: ["*", "*/scale", "a/*"]}]}
- {level: Metadata, resources: [{resources: [configmaps], resourceNames: [a]}], omitManagedFields: true}
- {level: Metadata, omitStages: [RequestReceived, ResponseStarted, ResponseComplete, Panic]}
# With the field that the error names. The API server does not start with these.
invalid:
- [level, {}]
- [level, {level: metadata}]
- [verbs, {level: None, verbs: get}]
- ["users[0]", {level: None, users: [1]}]
- [omitManagedFields, {level: None, omitManagedFields: "true"}]
- ["omitStages[0]", {level: None, omitStages: [Received]}]
- ["nonResourceURLs[0]", {level: None, nonResourceURLs: [healthz]}]
- ["nonResourceURLs[0]", {level: None, nonResourceURLs: [""]}]
- ["nonResourceURLs[0]", {level: None, nonResourceURLs: ["/a**"]}]
- [nonResourceURLs, {level: None, nonResourceURLs: [/a], namespaces: [a]}]
- ["resources[0]", {level: None, resources: [pods]}]
- ["resources[0].group", {level: None, resources: [{group: apps/v1}]}]
- ["resources[0].group", {level: None, resources: [{group: Apps}]}]
- ["resources[0].resources", {level: None, resources: [{resourceNames: [a]}]}]
# These would match more or less than they seem to, or depend on the version.
misleading:
- [user, {level: None, user: [a]}]
- [Users, {level: None, Users: [a]}]
- [users, {level: None, users: null}]
- ["resources[0].resource", {level: None, resources: [{resource: [pods]}]}]
- ["resources[0].group", {level: None, resources: [{group: "*"}]}]
- ["resources[0].group", {level: Metadata, resources: [{group: core}]}]
- ["resources[0].resources[0]", {level: Metadata, resources: [{resources: [Secret]}]}]
- ["verbs[0]", {level: Metadata, verbs: ["*"]}]
- ["verbs[0]", {level: Metadata, verbs: [LIST]}]
- ["namespaces[0]", {level: Metadata, namespaces: ["team-*"]}]
