/** Settings of the mock. They can also be changed while it runs. Times are in milliseconds. */
export interface DcosSettings {
  /** How long a backup takes, as a number of polls of the list and a minimum time. Default: 2 polls, no time. */
  backup: { looks: number; milliseconds: number };
  /** How long a restore takes. Default: the same as a backup. */
  restore: { looks: number; milliseconds: number };
  /**
   * Marathon restarts after a backup or restore is requested. This many requests, and all within this time, get status
   * 502, 503 or 504. With `service`, requests to the backup service do too. Default: none.
   */
  away: { requests: number; milliseconds: number; service: boolean };
  /**
   * The response format: `tested` wraps it in `backup_info`, as the vendor's test of 1.10 expects, and `described`
   * follows the API description. Default: `tested`.
   */
  answers: 'tested' | 'described';
  /** Form of the member `restores`, which the description does not declare. Default: `array`, as in the test. */
  restores: 'object' | 'array' | 'none';
  /** Whether a backup's own status stays READY during a restore, or shows the restore. Default: `staysReady`. */
  ownStatus: 'staysReady' | 'tells';
  /** The lifetime of new tokens. Default: 5 days. */
  tokenSeconds: number;
  /**
   * The master that handles requests to the backup service. Each master has only its own backups. `alternating` uses
   * the next master for each request. Default: 0.
   */
  master: number | 'alternating';
  /** The deployments that Marathon reports. Default: none. */
  deployments: { id: string; affectedApps: string[]; affectedPods: string[] }[];
  /** Marathon embeds all optional fields, even if they were not requested. Default: false. */
  embedsAll: boolean;
  /** Marathon's ID at Mesos, which another cluster does not have. */
  frameworkId: string;
}

export interface DcosMockOptions extends Partial<DcosSettings> {
  /** HTTPS with a certificate of a CA of its own. Default: plain HTTP. */
  tls?: boolean;
  /** The version in `dcos-version.json`. Default: 2.1.0. */
  version?: string;
  /** Default: enterprise. An open one has no backup service. */
  variant?: 'enterprise' | 'open';
  /** How many masters there are behind the address. Default: 1. */
  masters?: number;
  /** Marathon's groups. Default: two groups of apps and a pod. */
  groups?: MarathonGroup;
  /** For `npm start`: adds sample backups in different states, and slows operations down. */
  tryOut?: boolean;
}

/** A fault to inject into responses. */
export type DcosFault =
  /** Sends this response without handling the request. */
  | { kind: 'answer'; status: number; body?: string; headers?: Record<string, string> }
  /** A page of HTML, as of a proxy. */
  | { kind: 'html'; status: number }
  /** Status 429 without handling the request. `Retry-After` is in seconds, or an HTTP date for a `Date`. */
  | { kind: 'limited'; retryAfter: number | Date }
  /** Breaks the connection before the request is handled, after it is handled, or in the middle of the response. */
  | { kind: 'cut'; when: 'before' | 'after' | 'inBody' }
  /** Handles the request and delays the response. */
  | { kind: 'slow'; milliseconds: number }
  /** Revokes all tokens, so the request gets status 401. */
  | { kind: 'tokensRunOut' };

/** An operation that runs in the background. */
export type DcosWork = 'backup' | 'restore';

/** A fault for operations that start from now on. */
export type DcosWorkFault =
  /** Ends in `STATUS_ERROR`, with the reason in Marathon's component status. */
  | { kind: 'fails'; reason: string }
  /** Its status never changes. */
  | { kind: 'stuck' };

export interface FaultRule {
  /** Matches the request line, such as `GET /system/v1/backup/v1/list?prefix=a`. Default: all requests. */
  line?: RegExp;
  /** Default: always. */
  times?: number;
  /** The number of matching requests that succeed first. */
  after?: number;
}

/** A recorded request, without passwords and tokens. */
export interface DcosRequest {
  method: string;
  /** With its query. */
  path: string;
  /** How the request was authenticated. */
  auth: 'token' | 'bearer' | 'cookie' | 'none';
  /** The body as received. For a login, only the `uid`. */
  body: string;
  headers: Readonly<Record<string, string | string[] | undefined>>;
}

export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };

/** A group as a user defines it, without the fields that Marathon adds. */
export interface MarathonGroup {
  id: string;
  groups?: MarathonGroup[];
  apps?: { id: string; [field: string]: Json }[];
  pods?: { id: string; [field: string]: Json }[];
  [field: string]: Json | MarathonGroup[] | undefined;
}

export interface ComponentStatus {
  status: string;
  [more: string]: string;
}

/** A backup as the service reports it, including the undeclared `restores`. */
export interface BackupMetadata {
  id: string;
  dcos_version: string;
  timestamp: string;
  status: string;
  component_status: Record<string, ComponentStatus>;
  restores?: RestoreMetadata | RestoreMetadata[];
}

export interface RestoreMetadata {
  id?: string;
  timestamp?: string;
  status?: string;
  component_status: Record<string, ComponentStatus>;
}

export interface DcosMock {
  readonly address: string;
  /** The CA's certificate, also served at `/ca/dcos-ca.crt`. Only with `tls`. */
  readonly caFile: string;
  /** The certificate of an unrelated CA. Only with `tls`. */
  readonly otherCaFile: string;
  /** A superuser. */
  readonly admin: { user: string; password: string };
  /** May use the backup service, and not Marathon. */
  readonly operator: { user: string; password: string };
  /** May log in, and nothing else. */
  readonly viewer: { user: string; password: string };
  /** A service account that is a superuser; its private key is PEM (PKCS #8). */
  readonly service: { id: string; privateKey: string };
  readonly settings: DcosSettings;
  readonly requests: readonly DcosRequest[];
  /** The backups of all masters. Reading this does not count as a poll. */
  readonly backups: readonly BackupMetadata[];
  /** Responses that did not match their schema. */
  readonly schemaViolations: readonly string[];
  /** Marathon's groups. Tests may replace or modify them. */
  groups: MarathonGroup;
  /** Adds a fault. The first matching fault applies. Undefined removes all faults. */
  injectFault(fault: DcosFault | undefined, rule?: FaultRule): void;
  injectBackupFault(fault: DcosWorkFault | undefined): void;
  injectRestoreFault(fault: DcosWorkFault | undefined): void;
  /** Keeps operations of this kind from finishing. Undefined releases them. */
  hold(kind: DcosWork | undefined): void;
  /** Adds a backup of Marathon's current state, and returns its ID. */
  addBackup(label: string, more?: Partial<BackupMetadata>, master?: number): string;
  /** Deletes all backups and recorded requests. */
  clear(): void;
  /** Returns a token, as a login would. */
  token(user: string, seconds?: number): Promise<string>;
  revokeTokens(): void;
  close(): Promise<void>;
}
