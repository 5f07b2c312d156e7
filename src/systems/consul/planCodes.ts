/** Also the cause of the gap in the manifest of such a backup. */
export const UNLOADABLE = 'consul.unloadable';

export const consulPlanCodes = {
  lines: {
    agentSettings: 'The gossip key and the TLS certificates are not in the backup.',
    agentTokens: 'Whether the tokens of agents and applications still work.',
    ca: 'Whether the service mesh CA changes.',
    caProvider: 'A restore also needs the provider of the service mesh CA.',
    datacenter: 'The backup is from another datacenter.',
    denied: 'The token may not write some objects.',
    enterprise: 'The backup is from Consul Enterprise, and the cluster is not.',
    entriesReadAgain: 'Consul before 1.11 deletes entries without check-and-set.',
    federation: 'A restore also needs the other datacenters of the federation.',
    health: 'Whether the cluster is stable and has a leader.',
    ignoredVariables: '`CONSUL_NAMESPACE` or `CONSUL_PARTITION` is set, but is not used.',
    intentionsMigrated: "Changes to intentions can't be compared or undone.",
    intentionsReadAgain: 'Intentions have no check-and-set.',
    locks: 'It is not known whether some restored locks still have a holder.',
    locksReleased: 'Locks that were given up since the backup are released again.',
    loginMethods: 'Login methods are missing in the snapshot.',
    loginProviders: 'A restore also needs the providers of the login methods.',
    methodsKept: 'Login methods that Consul has left out of the backup are kept.',
    methodsUnread: "Login methods can't be read, so the restore may delete them permanently.",
    nodeNames: 'Some nodes have another ID in the backup than in the cluster.',
    notUnderstood: "The backup is intact, but the plan can't show what changes.",
    oldTokens: 'ACL tokens of the snapshot have no accessor.',
    otherServers: 'The backup is from another cluster, or from before a rebuild.',
    peers: 'A restore also needs the peered clusters.',
    policyId: 'A restored ACL policy or role has a new ID, so its tokens or roles lack it.',
    primary: 'Objects are written in the primary datacenter, for the whole federation.',
    rest: 'Everything else in the cluster stays as it is.',
    secondary: 'A whole restore of a secondary datacenter leaves out what the primary owns.',
    servers: 'The backup is from another number of servers.',
    servicesLeave: 'Restored services without an agent disappear within minutes.',
    tokenNamespace: 'The token belongs to another namespace or partition than the objects.',
    tokenRefused: 'The cluster does not accept the token in use.',
    tokensAsleep: 'The backup has ACL tokens, but the cluster runs without ACLs.',
    tokensReturn: 'The token in use may stop working.',
    tokensStay: 'The restored ACL tokens include the one in use.',
    unknownRecords: "The snapshot has records that Cluster Backup can't read.",
    unknownTypes: 'The cluster may not be able to read the backup.',
    unloadable: 'Whether a record of the backup would crash the cluster.',
    version: 'How the versions of the backup and the cluster compare.',
  },
};

declare module '../../core/model/planCodes' {
  interface PlanTables {
    consul: typeof consulPlanCodes;
  }
}
