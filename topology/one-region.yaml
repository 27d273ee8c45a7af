# Three machines in one region: outlives the loss of a machine.
cluster: {name: shop}
trustDomain: keys.example
operators: [spiffe://keys.example/operator/admin]
regions: {eu-west: {cloud: aws, jurisdictions: [EU]}}
nodes: [{name: eu-1, number: 1, region: eu-west, host: eu-1.keys.example},
        {name: eu-2, number: 2, region: eu-west, host: eu-2.keys.example},
        {name: eu-3, number: 3, region: eu-west, host: eu-3.keys.example}]
directory: {voters: [eu-1, eu-2, eu-3]}
placements: {eu: {jurisdictions: [EU], survive: node}}
