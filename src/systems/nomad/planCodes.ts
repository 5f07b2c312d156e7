export const nomadPlanCodes = {
  lines: {
    consul: 'A restore also needs the Consul that jobs register services in.',
    csiVolumes: 'A restore also needs the CSI plugins and their storage.',
    externalKeys: 'A restore also needs the keyring provider.',
    finishedJobs: 'Batch jobs that have finished since the backup would run again.',
    health: 'The cluster is degraded, or has no leader.',
    hostVolumes: 'A restore also needs the host volumes of the clients.',
    jobsReadAgain: 'Jobs are purged without check-and-set.',
    jobsRunAgain: 'Some jobs may run again.',
    keyringUnchecked: "The keyring provider can't be checked on every server.",
    laterClients: 'Some clients joined after the backup.',
    missingKeys: 'The snapshot lacks the keys for variables.',
    needsManagement: 'A restore needs a management token.',
    noAcls: 'The backup has ACL tokens, but the cluster runs without ACLs.',
    noTokens: 'The backup has no ACL tokens, so all tokens stop working.',
    notPlaced: "Nomad can't place all allocations of a job now.",
    notUnderstood: "The backup is intact, but the plan can't show all that changes.",
    otherRegion: 'The backup is from another region.',
    otherServers: 'The backup is from another cluster, or from before a rebuild.',
    readAgain: 'ACL policies and namespaces have no check-and-set.',
    redactedKeys: 'The keys of the snapshot were redacted.',
    rest: 'Everything else in the cluster stays as it is.',
    schedulingStopped: 'Scheduling has to be resumed after the restore.',
    stickyVolumes: 'Each sticky volume needs a new claim.',
    tokensReturn: 'The token in use may stop working.',
    tokensStay: 'The restored ACL tokens include the one in use.',
    tooOld: 'The cluster is too old to read the backup.',
    unknownTypes: 'The cluster may not be able to read the backup.',
    variablesInUse: 'Tasks whose templates read these variables may restart.',
    vault: 'A restore also needs the Vault that jobs read secrets from.',
    version: 'How the versions of the backup and the cluster compare.',
    volumesGone: 'Dynamic host volumes of the backup no longer exist.',
    workloads: 'The clients need a restart after the restore.',
  },
};

declare module '../../core/model/planCodes' {
  interface PlanTables {
    nomad: typeof nomadPlanCodes;
  }
}
