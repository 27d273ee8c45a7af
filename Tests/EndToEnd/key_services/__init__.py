"""Key services on 127.0.0.1 for tests of seals: moto, OpenBao, and fakes of Google Cloud KMS and Azure Key Vault."""
