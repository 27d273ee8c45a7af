# Three providers: outlives the loss of one of them.
cluster: {name: shop}
trustDomain: keys.example
operators: [spiffe://keys.example/operator/admin]
regions: {dublin: {cloud: aws, jurisdictions: [EU]}, frankfurt: {cloud: gcp, jurisdictions: [EU]},
          paris: {cloud: azure, jurisdictions: [EU]}}
nodes: [{name: eu-1, number: 1, region: dublin, host: eu-1.keys.example},
        {name: eu-2, number: 2, region: frankfurt, host: eu-2.keys.example},
        {name: eu-3, number: 3, region: paris, host: eu-3.keys.example}]
placements: {eu: {jurisdictions: [EU], leaderPreference: [frankfurt], survive: cloud}}
