# Keys under eu/ never reach the US, nor those under us/ the EU. Each side outlives the loss of a machine.
cluster: {name: shop}
trustDomain: keys.example
operators: [spiffe://keys.example/operator/admin]
regions: {eu: {cloud: aws, jurisdictions: [EU]}, us: {cloud: aws, jurisdictions: [US]}}
nodes: [{name: eu-1, number: 1, region: eu, host: eu-1}, {name: eu-2, number: 2, region: eu, host: eu-2},
        {name: eu-3, number: 3, region: eu, host: eu-3}, {name: us-1, number: 4, region: us, host: us-1},
        {name: us-2, number: 5, region: us, host: us-2}, {name: us-3, number: 6, region: us, host: us-3}]
directory: {voters: [eu-1, eu-2, eu-3, us-1, us-2]}
placements: {eu: {jurisdictions: [EU], survive: node}, us: {jurisdictions: [US], survive: node}}
