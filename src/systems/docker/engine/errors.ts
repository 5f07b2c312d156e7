import { ClusterBackupError, errorTable } from '../../../core/errors';
import { SshError } from '../../../host/network/ssh/failures';
import {
  connectionError,
  namingPeer,
  type ConnectionErrorContext,
} from '../../shared/http/httpErrors';

/** Docker's documentation, "Linux post-installation steps" and "Install Docker Desktop on Windows". */
const SOCKET_ACCESS_ADVICE =
  {
    win32: 'Add this user to the group "docker-users", then log in again.',
    darwin: 'Start Docker Desktop as this user, or set `host` to the socket of another engine.',
  }[process.platform as string] ??
  'Add this user to the group "docker" (`sudo usermod -aG docker $USER`), then log in again. All members of this group have root access to that machine.';

const SSH_LINK_ADVICE =
  'Check the network, and run `ssh HOST docker version`. If a firewall limits logins, wait 30 seconds first.';

const SSH_SESSIONS_ADVICE =
  'The server allows too few sessions in one login, and a further login failed. Set `MaxSessions` in its sshd_config to at least 10, or exempt this machine from its limit on logins.';

/** Errors of the connection to a Docker engine. See docs/compose.md. */
export const dockerErrors = errorTable('docker', {
  /**
   * The engine's configuration is not valid: the address is wrong, two fields contradict each other, or a certificate
   * or key can't be read.
   */
  badConnection: {
    category: 'usage',
    fix: 'openConfiguration',
    next: "Correct the engine's entry in cluster-backup.jsonc. docs/compose.md describes its fields.",
  },
  /** The Docker context does not exist or names no engine, or Docker's `config.json` can't be read. */
  badContext: {
    category: 'usage',
    next: 'List the contexts with `docker context ls` and use one of them, or set `host`.',
  },
  /**
   * The folder is not a client bundle: `env.sh` is missing, or does not contain the engine's address as plain text.
   * `env.sh` is only read, never run.
   */
  badBundle: {
    category: 'usage',
    next: 'Download the client bundle again and unpack it. It contains env.sh, ca.pem, cert.pem and key.pem.',
  },
  /** No engine is configured, and no engine listens on the default sockets. */
  noSocket: {
    category: 'failed',
    next: "Start Docker, or set its address: `host`, `context` or `clientBundle` in the cluster's entry, or DOCKER_HOST.",
  },
  /** This user may not open the engine's socket. */
  denied: {
    category: 'refused',
    next: 'Add this user to the group "docker" (on Windows "docker-users"), then log in again.',
  },
  /** Could not connect: nothing is listening at this address, the name is unknown, or there is no route. */
  unreachable: {
    category: 'failed',
    next: 'Check the address and port, whether the engine is running, and the firewall.',
  },
  /** `ssh` could not connect, or the host key is unknown or has changed. The message contains the output of `ssh`. */
  sshFailed: {
    category: 'failed',
    next: 'Check the network, and run `ssh HOST docker version`. It must work without a prompt: add the key to the ssh agent and accept the host key.',
  },
  /** The engine accepted the request, but did not respond in time. */
  timeout: {
    category: 'failed',
    next: 'Try again. If it fails again, check the log of the engine (`journalctl -u docker`), or allow more time in `timeouts.headers`.',
  },
  /** The engine stopped sending its response, or stopped accepting an upload. No partial data was kept. */
  stalled: {
    category: 'failed',
    next: 'No partial backup was kept. Try again, or increase `timeouts.idle`.',
  },
  /** The response ended early. No partial data was kept. */
  cut: {
    category: 'failed',
    next: 'No partial backup was kept. Check whether the engine is running, then try again.',
  },
  /** The connection was closed before the engine responded. */
  reset: { category: 'failed', next: 'Check whether the engine is running, then try again.' },
  /** The engine's certificate is not signed by a trusted CA. */
  tlsUntrusted: {
    category: 'refused',
    next: "Set `caFile` to the CA that signed the engine's certificate. If you already did, another server may be responding instead.",
  },
  /** The certificate is for another name. */
  tlsName: {
    category: 'refused',
    next: 'Use an address that is in the certificate, or set `tlsServerName` to the name in the certificate.',
  },
  /** The certificate is not valid at this time. */
  tlsExpired: {
    category: 'refused',
    next: "Renew the engine's certificate, or correct the clock of this machine.",
  },
  /** The engine requires a client certificate, and none was sent or the certificate was rejected. */
  tlsClientCertificate: {
    category: 'refused',
    next: 'Set `clientCert` to a certificate that the engine accepts, and `clientKey` to its key.',
  },
  /** The TLS connection failed, or the server does not use HTTP. */
  tls: {
    category: 'failed',
    next: 'Check the port: usually, 2376 uses TLS and 2375 does not. `https://` or `http://` in the address sets it explicitly.',
  },
  /** The engine is older than Docker 1.13 (API 1.25). */
  apiTooOld: { category: 'refused', next: 'Update the engine to Docker 1.13 or newer.' },
  /** The server is not a Docker engine, or its response has an unexpected format. */
  badAnswer: {
    category: 'failed',
    next: 'Check whether this is the address of a Docker engine, and see the log.',
  },
  /** The engine responded with an error. The message contains the engine's text. */
  status: {
    category: 'failed',
    next: 'Fix the problem that the engine reported. Its own log may have details.',
  },
});

/** An error status from the engine. Its code is `docker.status`. */
export class EngineStatusError extends ClusterBackupError {
  constructor(
    readonly status: number,
    /** The engine's error message. */
    readonly engineMessage: string,
    message: string,
    /** The request that lacks a permission: `POST /containers/create`. */
    forbidden?: string,
  ) {
    const allow = `Allow ${forbidden ?? ''} at this address: a proxy or a plugin in front of the engine forbids it. For docker-socket-proxy, set POST=1, CONTAINERS=1, IMAGES=1 and VOLUMES=1.`;
    const { code, category, next } = dockerErrors.status({
      message,
      ...(forbidden !== undefined && { next: allow }),
    });
    super({ code, category, message, next });
  }
}

/** Whether a status means a missing permission, so that retrying is pointless. */
export function isForbidden(status: number): boolean {
  return status === 401 || status === 403;
}

/** Whether the error is an engine response with one of these statuses. */
export function isStatus(error: unknown, ...statuses: number[]): error is EngineStatusError {
  return error instanceof EngineStatusError && statuses.includes(error.status);
}

type DockerErrorName = Exclude<keyof typeof dockerErrors, 'codes'>;

/** The last sentence of a message. @param purpose "list its services" */
export function purposeText(purpose: string): string {
  return `Cluster Backup was trying to ${purpose}.`;
}

/** Converts a connection failure or an `http.*` error into a `docker.*` error. Other errors are returned unchanged. */
export function toEngineError(
  error: unknown,
  context: ConnectionErrorContext,
  purpose: string,
): Error {
  const httpError = connectionError(error, context);
  if (!httpError.code.startsWith('http.')) return namingPeer(httpError, context.where, purpose);
  const { where } = context;
  const { cause } = httpError;
  if (cause instanceof SshError) {
    return dockerErrors.sshFailed({
      message: `No connection with ${where}: ${cause.message} ${purposeText(purpose)}`,
      ...(cause.reason === 'link' && {
        next: cause.isSessionRefused ? SSH_SESSIONS_ADVICE : SSH_LINK_ADVICE,
      }),
      cause,
    });
  }
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : '';
  if (code === 'EACCES' || code === 'EPERM') {
    return dockerErrors.denied({
      message: `This user may not open the socket of ${where} (${code}). ${purposeText(purpose)}`,
      next: SOCKET_ACCESS_ADVICE,
      cause,
    });
  }
  const reason = httpError.code.slice('http.'.length) as DockerErrorName;
  const make = dockerErrors[reason] as (typeof dockerErrors)[DockerErrorName] | undefined;
  return make?.({ message: `${httpError.message} ${purposeText(purpose)}`, cause }) ?? httpError;
}

/** The response; undefined if the engine has no such object. */
export function unlessNotFound<T>(response: Promise<T>): Promise<T | undefined> {
  return response.catch((error: unknown) => {
    if (isStatus(error, 404)) return undefined;
    throw error;
  });
}

/** Whether the engine has the object that was requested. */
export async function isFound(response: Promise<unknown>): Promise<boolean> {
  return (await unlessNotFound(response.then(() => true))) ?? false;
}
