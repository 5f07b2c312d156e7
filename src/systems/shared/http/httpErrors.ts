import {
  abortError,
  type ClusterBackupError,
  coreErrors,
  errorTable,
  hasCode,
  isClusterBackupError,
  messageOf,
  rewordError,
} from '../../../core/errors';
import { type HttpProxy, proxyText } from '../../../host/network/proxy';

/**
 * Errors of the connection to a cluster. Requests that change nothing are tried up to four times, with growing
 * pauses, before an error is shown. A restore is never repeated.
 */
export const httpErrors = errorTable('http', {
  /**
   * Could not connect: nothing is listening at this address, the name is unknown, or there is no route, also for a
   * proxy on the way. A remote window of VS Code connects from the remote machine.
   */
  unreachable: {
    category: 'failed',
    next: 'Check that the cluster is running, that its address is right, and that this machine can reach it.',
  },
  /** The server accepted the request, but did not respond in time, or did not finish its response. */
  timeout: {
    category: 'failed',
    next: 'Check the network and the load of the cluster, or raise the limit in `timeouts`.',
  },
  /** The connection was closed before a response. */
  reset: {
    category: 'failed',
    next: 'Try again. If the problem persists, check the log of the server, or of the proxy in front of it.',
  },
  /** The response ended early. No partial data was kept. */
  cut: {
    category: 'failed',
    next: 'No partial data was kept. Try again. If the problem persists, check the log of the server, or of the proxy in front of it.',
  },
  /** The response started, but then almost no data arrived. No partial data was kept. */
  stalled: {
    category: 'failed',
    next: 'No partial data was kept. Try again, or allow longer pauses with `timeouts.idle`.',
  },
  /** The server's certificate is not signed by a trusted CA. */
  tlsUntrusted: {
    category: 'refused',
    next: "Set `caFile` to the file of the CA that signed the server's certificate, or `caPath` to its folder. Or set neither, and add the CA to the system's certificate store. If you already did, another server may be responding instead.",
  },
  /** The certificate is for another name. */
  tlsName: {
    category: 'refused',
    next: 'Use an address that is in the certificate, or set `tlsServerName` to the name in the certificate.',
  },
  /** The certificate is not valid at this time. */
  tlsExpired: {
    category: 'refused',
    next: "Renew the server's certificate, or correct the clock of this machine.",
  },
  /** The server requires a client certificate, and got none or one that it does not accept. */
  tlsClientCertificate: {
    category: 'refused',
    next: 'Set `clientCert` to a certificate that the server accepts, and `clientKey` to its key.',
  },
  /** No TLS connection was possible, or the server does not use HTTP. */
  tls: {
    category: 'failed',
    next: 'Check the port of the address, and whether it should start with http:// or https://.',
  },
  /** The server redirects to another address. Redirects are not followed, so that no token is sent there. */
  redirected: {
    category: 'refused',
    next: 'Enter the address of the server itself. Redirects are not followed, so that no token is sent to another server.',
  },
  /** The file with CA certificates can't be read, or contains none. */
  badCaFile: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Set `caFile` to a file with PEM certificates.',
  },
  /** HTTPS_PROXY or HTTP_PROXY is not the address of an HTTP proxy. Most cluster types do not support SOCKS. */
  badProxy: {
    category: 'usage',
    next: 'Correct the variable, or add the host of the cluster to NO_PROXY.',
  },
  /** The proxy requires another user or password, or does not allow this address. The cluster received nothing. */
  proxyRefused: {
    category: 'refused',
    next: 'Check the proxy in HTTPS_PROXY or HTTP_PROXY, or add the host of the cluster to NO_PROXY.',
  },
  /** The response to a small request was too large. */
  tooLarge: { category: 'failed', next: 'Check that the address is that of the cluster.' },
});

/** The details of a request that its error messages need. */
export interface ConnectionErrorContext {
  /** E.g. `Consul "prod" at https://10.0.0.1:8501`. */
  where: string;
  /** As in `HttpSettings`. */
  inSentence?: string | undefined;
  signal: AbortSignal;
  /** Bytes of the body received so far, if the body has started. */
  received?: number;
  /** Milliseconds, as configured. */
  timeouts: { connect: number; headers: number; idle: number };
  proxy?: HttpProxy | undefined;
}

const UNTRUSTED_CODES = new Set([
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'CERT_SIGNATURE_FAILURE',
  'CERT_UNTRUSTED',
  'CERT_REJECTED',
  'INVALID_CA',
]);
const EXPIRED_CODES = new Set(['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID']);
const UNREACHABLE_REASONS: Record<string, string> = {
  ECONNREFUSED: 'nothing is listening at this address',
  ENOTFOUND: 'the host name is unknown',
  EAI_AGAIN: 'the host name could not be looked up',
  EHOSTUNREACH:
    process.platform === 'darwin'
      ? 'the host is unreachable, or "Local Network" in the privacy settings of macOS denies it'
      : 'the host is unreachable',
  ENETUNREACH: 'the network is unreachable',
  EHOSTDOWN: 'the host is down',
  ENOENT: 'the socket does not exist',
  EACCES: 'this user is not allowed to open the socket',
  EPERM: 'this user is not allowed to open the socket',
  ENOTSOCK: 'this is not a socket',
};
const RESET_CODES = new Set(['ECONNRESET', 'EPIPE', 'ECONNABORTED']);
/** OpenSSL's reasons for a response that is not TLS. */
const NOT_TLS = /wrong version number|packet length too long/;
/** Alerts with which a TLS server rejects the client certificate (RFC 8446, section 6.2). */
const CLIENT_ALERT =
  /CERTIFICATE_REQUIRED|BAD_CERTIFICATE|HANDSHAKE_FAILURE|ALERT_UNKNOWN_CA|ACCESS_DENIED|CERTIFICATE_UNKNOWN|CERTIFICATE_EXPIRED/;

/**
 * Converts an error of Node or OpenSSL into an `http.*` error. A `ClusterBackupError` is returned unchanged.
 */
export function connectionError(
  error: unknown,
  context: ConnectionErrorContext,
): ClusterBackupError {
  if (isClusterBackupError(error)) return error;
  const { signal, where } = context;
  if (signal.aborted) return namingPeer(abortError(signal.reason, error), where);
  return namingProxy(classifyError(error, context), context.proxy);
}

/** Makes a `core.timeout` name what did not respond, and why it was asked. Other errors are returned unchanged. */
export function namingPeer<T>(error: T, where: string, purpose?: string): T | ClusterBackupError {
  if (!hasCode(error, 'core.timeout')) return error;
  const trying = purpose === undefined ? '' : ` Cluster Backup was trying to ${purpose}.`;
  return coreErrors.timeout({
    message: `${where} did not respond in time.${trying}`,
    cause: error,
  });
}

/** Adds to an error that the request went through a proxy, which may be the cause. */
export function namingProxy(
  error: ClusterBackupError,
  proxy: HttpProxy | undefined,
): ClusterBackupError {
  if (proxy === undefined) return error;
  return rewordError(error, ({ message, next }) => ({
    message: `${message} The request went through the proxy ${proxyText(proxy.url)}.`,
    next: `${next} ${proxy.advice}`,
  }));
}

/** Creates the error for a status with which a proxy declines to pass a request on. */
export function proxyStatusError(
  status: number,
  where: string,
  { url, advice, variable }: HttpProxy,
): ClusterBackupError {
  const occurrence = (reason: string) => ({
    message: `${where} could not be reached through ${variable}. The proxy ${proxyText(url)} ${reason} (status ${status}).`,
    next: advice,
  });
  if (status >= 500) return httpErrors.unreachable(occurrence('could not connect to it'));
  // tinyproxy responds to a wrong password with 401.
  if (status !== 407 && status !== 401)
    return httpErrors.proxyRefused(occurrence('refused the connection'));
  return httpErrors.proxyRefused(
    occurrence(
      url.username === ''
        ? 'requires a user and a password in its address'
        : 'does not accept the user and the password in its address',
    ),
  );
}

/** Converts a failure to connect to a proxy. Whatever failed, the server has received nothing. */
export function proxyUnreachableError(
  cause: unknown,
  { where, timeouts }: Pick<ConnectionErrorContext, 'where' | 'timeouts'>,
  { url, advice, variable }: HttpProxy,
): ClusterBackupError {
  if (isClusterBackupError(cause)) return cause;
  const proxy = `proxy ${proxyText(url)}`;
  const reason = classifyError(cause, {
    where: `The ${proxy}`,
    inSentence: `the ${proxy}`,
    timeouts,
  });
  const message = `${where} could not be reached through ${variable}. ${reason.message}`;
  const trust =
    reason.code === 'http.tlsUntrusted'
      ? "Add the proxy's CA to the system's certificate store, or set NODE_EXTRA_CA_CERTS to its file. "
      : '';
  return httpErrors.unreachable({ message, next: trust + advice, cause });
}

function classifyError(
  error: unknown,
  context: Omit<ConnectionErrorContext, 'signal'>,
): ClusterBackupError {
  const { where, inSentence = where, timeouts } = context;
  const code = codeOf(error);
  const withCause = { cause: error };
  if (UNTRUSTED_CODES.has(code)) {
    const message = `${where} has a certificate that is not signed by a trusted CA.`;
    return httpErrors.tlsUntrusted({ message, ...withCause });
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const message = `The certificate of ${inSentence} is for another name: ${messageOf(error)}.`;
    return httpErrors.tlsName({ message, ...withCause });
  }
  if (EXPIRED_CODES.has(code)) {
    const message = `The certificate of ${inSentence} has expired or is not valid yet.`;
    return httpErrors.tlsExpired({ message, ...withCause });
  }
  if (code.startsWith('ERR_SSL') || code === 'EPROTO' || code.startsWith('ERR_TLS')) {
    if (
      CLIENT_ALERT.test(code) ||
      CLIENT_ALERT.test(messageOf(error).toUpperCase().replaceAll(' ', '_'))
    ) {
      const message = `${where} requires a client certificate that it trusts.`;
      return httpErrors.tlsClientCertificate({ message, ...withCause });
    }
    return httpErrors.tls({
      message: `No TLS connection with ${inSentence}: ${tlsFailureText(code, messageOf(error))}.`,
      ...withCause,
    });
  }
  const unreachableReason = UNREACHABLE_REASONS[code];
  if (unreachableReason !== undefined) {
    const reason = `${unreachableReason}.`;
    return httpErrors.unreachable({
      message: `Could not connect to ${inSentence}: ${reason}`,
      brief: `Could not connect: ${reason}`,
      ...withCause,
    });
  }
  if (code === 'ETIMEDOUT') {
    const message = `${where} did not accept a connection within ${timeoutText(timeouts.connect)}.`;
    return httpErrors.unreachable({ message, ...withCause });
  }
  if (context.received !== undefined) {
    const message = `${where} ended its response early, after ${context.received} bytes.`;
    return httpErrors.cut({ message, ...withCause });
  }
  if (RESET_CODES.has(code)) {
    const message = `${where} closed the connection without a response.`;
    return httpErrors.reset({ message, ...withCause });
  }
  if (code.startsWith('HPE_')) {
    const message = `${where} responds with something that is not HTTP.`;
    return httpErrors.tls({ message, ...withCause });
  }
  return httpErrors.reset({
    message: `The connection with ${where} failed: ${messageOf(error)}.`,
    ...withCause,
  });
}

function tlsFailureText(code: string, message: string): string {
  // Node reports some of OpenSSL's errors as EPROTO. Their reason is then only in the message.
  const reason =
    /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ??
    code
      .replace(/^ERR_(SSL|TLS)_/, '')
      .toLowerCase()
      .replaceAll('_', ' ');
  return NOT_TLS.test(reason)
    ? 'it does not use HTTPS on this port'
    : `the handshake failed (${reason})`;
}

/** Creates the error for a response that does not start in time. */
export function noResponseError({
  where,
  timeouts,
  proxy,
}: ConnectionErrorContext): ClusterBackupError {
  const message = `${where} accepted the request, but did not respond within ${timeoutText(timeouts.headers)}.`;
  return namingProxy(httpErrors.timeout({ message }), proxy);
}

/** Creates the error for a body that delivers too little data. */
export function stalledError(
  { where, timeouts, proxy }: ConnectionErrorContext,
  received: number,
): ClusterBackupError {
  const message = `${where} sent almost no data for ${timeoutText(timeouts.idle)} after ${received} bytes.`;
  return namingProxy(httpErrors.stalled({ message }), proxy);
}

/** Creates the error for a server that accepts no more of an upload. */
export function uploadStalledError({
  where,
  timeouts,
  proxy,
}: ConnectionErrorContext): ClusterBackupError {
  const message = `${where} accepted no more data for ${timeoutText(timeouts.idle)}.`;
  return namingProxy(httpErrors.stalled({ message }), proxy);
}

/** @param size the limit in bytes */
export function tooLargeError(where: string, size: number): ClusterBackupError {
  return httpErrors.tooLarge({
    message: `${where} responds to a small request with more than ${size / 1024} KiB.`,
  });
}

function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'UNKNOWN';
  // Node tries every address of a host name, and collects the failures in a list.
  if (error instanceof AggregateError && error.errors.length > 0) return codeOf(error.errors[0]);
  return 'code' in error && typeof error.code === 'string' ? error.code : error.name;
}

export function timeoutText(milliseconds: number): string {
  return milliseconds === 1000 ? '1 second' : `${milliseconds / 1000} seconds`;
}
