/** A question before a step: which engine, which address. */
export interface RecoveryQuestion {
  field: string;
  title: string;
  value?: string;
  options?: { value: string; label: string; detail?: string }[];
  /** Hidden while typing, and never stored or logged. */
  secret?: boolean;
  /** An empty answer leaves the field out. */
  optional?: boolean;
}

/** One step of the recovery from a lost quorum. */
export interface RecoveryStep {
  id: string;
  title: string;
  /** What it does and what it means, in a few sentences. */
  detail: string;
  /**
   * `next`: run it now. `waiting`: an earlier step is not done. `done`: its result was observed, whoever ran it.
   * `optional`: no step depends on it. `blocked`: it can't run, and `reason` says why.
   */
  state: 'done' | 'next' | 'waiting' | 'optional' | 'blocked';
  reason?: string;
  /** Needs confirmation. */
  destructive: boolean;
  /** What is lost or restarted, for the confirmation. */
  consequence?: string;
  /** The equivalent shell commands. */
  commands: string[];
  /** False if only the user can do it, e.g. start an engine. */
  automatic: boolean;
  /** Set if another operation does this step. The caller offers that operation. */
  handover?: 'backup' | 'restore';
  questions?: RecoveryQuestion[];
  /** Observations: `["node1", "manager, unreachable"]`. Contains no secrets. */
  facts?: [name: string, value: string][];
}

/** The state of the recovery. It is read from the cluster each time, so that the user can stop and continue later. */
export interface Recovery {
  /** One sentence that describes the problem. */
  summary: string;
  state: 'healthy' | 'degraded' | 'lost' | 'sealed';
  steps: RecoveryStep[];
}
