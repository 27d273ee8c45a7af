"""Key services on 127.0.0.1 for tests of seals: moto, OpenBao, PyKMIP, and fakes for Google and Azure."""
