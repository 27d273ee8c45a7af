# Three zones of one cloud, each written as a region: outlives the loss of a zone.
cluster: {name: shop}
trustDomain: keys.example
operators: [spiffe://keys.example/operator/admin]
regions: {zone-a: {cloud: aws, jurisdictions: [EU]}, zone-b: {cloud: aws, jurisdictions: [EU]},
          zone-c: {cloud: aws, jurisdictions: [EU]}}
nodes: [{name: eu-1, number: 1, region: zone-a, host: eu-1.keys.example},
        {name: eu-2, number: 2, region: zone-b, host: eu-2.keys.example},
        {name: eu-3, number: 3, region: zone-c, host: eu-3.keys.example}]
placements: {eu: {jurisdictions: [EU]}}
