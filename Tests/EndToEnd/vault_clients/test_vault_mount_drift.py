"""OpenTofu reads back every setting of a mount that it has written."""

from vault_guide import needs_clients, reader_variables

from local_federation import ROOT

pytestmark = needs_clients

CONFIGURATION = """
terraform {
  required_providers {
    vault = { source = "SOURCE" }
  }
}
variable "description" {}
variable "lease" {}
resource "vault_mount" "plain" {
  path = "plain"
  type = "kv-v2"
}
resource "vault_mount" "full" {
  path                      = "teams/full"
  type                      = "kv-v2"
  options                   = { version = "2", type = "kv-v2" }
  description               = var.description
  default_lease_ttl_seconds = var.lease
  max_lease_ttl_seconds     = 86400
  listing_visibility        = "hidden"
  local                     = true
  seal_wrap                 = true
}
resource "vault_mount" "crypto" {
  path        = "crypto"
  type        = "transit"
  description = var.description
  options     = { convergent_encryption = false }
}
"""


def test_no_setting_of_a_mount_drifts(own_vault_site):
    vault = own_vault_site.caller()
    plugins = ROOT / ".build/vault-programs/plugins"
    source = next(plugins.glob("*/hashicorp/vault")).relative_to(plugins)
    (vault.site.folder / "main.tf").write_text(CONFIGURATION.replace("SOURCE", str(source)))

    def tofu(command):
        return vault.site.shell(f"tofu {command} -no-color", reader_variables(vault)).text

    tofu(f"init -plugin-dir={plugins}")
    for description, lease, outcome in [("one", 3600, "3 added"), ("two", 7200, "2 changed")]:
        variables = f"-var description={description} -var lease={lease}"
        assert outcome in tofu(f"apply -auto-approve {variables}")
        assert "No changes" in tofu(f"plan {variables}")
    assert "3 destroyed" in tofu(f"destroy -auto-approve {variables}")
    assert sorted(vault.get("sys/mounts").data) == ["secret/", "transit/"]
