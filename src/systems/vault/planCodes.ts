export const vaultPlanCodes = {
  lines: {
    afterRestore: 'Passwords that Vault has rotated since the backup stop working.',
    auditDevices: 'Whether the audit devices of the backup work in this cluster.',
    denied: 'The token may not restore.',
    force: 'Whether the restore is forced.',
    keys: 'A restore also needs the unseal keys or the auto-unseal key.',
    keysNeeded: 'Too few unseal keys were given.',
    keysUntested: 'The unseal keys are not tested before the restore is forced.',
    namespaceKeys: 'A restore also needs the unseal keys of namespaces.',
    otherSeal: 'A forced restore would leave the servers sealed permanently.',
    plugins: 'A restore also needs the external plugins.',
    restart: 'Whether the servers need a restart after the restore.',
    sealType: 'The backup has another type of seal, so the servers would stay sealed.',
    secretAutoUnseal: "A single secret can't be read with auto-unseal.",
    servers: "Some servers can't be checked or unsealed after the restore.",
    sourceRunning: 'These servers must not reach the cluster that was backed up.',
    tokens: 'The tokens of the backup apply afterwards.',
    version: 'The cluster runs an older version than the backup is from.',
  },
};

declare module '../../core/model/planCodes' {
  interface PlanTables {
    hashicorpVault: typeof vaultPlanCodes;
  }
}
