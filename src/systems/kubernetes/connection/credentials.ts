import { basicAuth } from '../../shared/http/basicAuth';
import { assertKeyPair, ConnectionFiles } from '../../shared/http/tlsFiles';
import type { Token } from '../../shared/http/tokenCache';
import { kubeconfigErrors } from './errors';
import type { UserSettings } from './kubeconfigFile';
import { type LoginContext, runPlugin } from './plugin';

/** As in kubectl. The kubelet replaces a pod's token well before it expires. */
const TOKEN_FILE_MS = 60_000;

export interface Credentials {
  /** The value of that header. */
  authorization?: string | undefined;
  /** From a plugin. */
  certificate?: { cert: string; key: string } | undefined;
}

/**
 * Reads or requests the user's credentials, in kubectl's order of precedence.
 *
 * @throws `kubeconfig.*`
 */
export async function requestCredentials(
  user: UserSettings,
  context: LoginContext,
): Promise<Token<Credentials>> {
  const { where, tls } = context.settings;
  // kubectl never sends credentials without TLS.
  if (tls === undefined) return { value: {} };
  const { token, tokenFile, username, password = '', exec, 'auth-provider': provider } = user;
  if (tokenFile !== undefined) {
    const current = await readToken(tokenFile, where).catch((error: unknown) => {
      if (token === undefined) throw error;
      return token;
    });
    return { value: bearer(current, where), expires: Date.now() + TOKEN_FILE_MS };
  }
  if (token !== undefined) return { value: bearer(token, where) };
  if (username !== undefined)
    return { value: { authorization: basicAuth(`${username}:${password}`) } };
  if (provider) return { value: bearer(providerToken(provider, where), where) };
  if (!exec || tls.cert !== undefined) return { value: {} };

  const status = await runPlugin(exec, context);
  const { clientCertificateData: cert, clientKeyData: key, expirationTimestamp } = status;
  const certificate = cert === undefined || key === undefined ? undefined : { cert, key };
  if (certificate) assertKeyPair(certificate, where, kubeconfigErrors.pluginFailed);
  return {
    value: { certificate, ...(status.token !== undefined && bearer(status.token, where)) },
    expires: expirationTimestamp ? Date.parse(expirationTimestamp) : Infinity,
  };
}

async function readToken(path: string, where: string): Promise<string> {
  const files = new ConnectionFiles(where, kubeconfigErrors.badFile);
  const token = await files.text(path);
  if (token.trim() === '') throw files.error(path, 'is empty');
  return token;
}

function bearer(token: string, where: string): Credentials {
  if (!/[^ -~]/.test(token.trim())) return { authorization: `Bearer ${token.trim()}` };
  throw kubeconfigErrors.invalid({
    message: `The token for ${where} contains a line break or another character that is not allowed.`,
  });
}

/** The token is not refreshed: that would use up kubectl's refresh token, unless the kubeconfig is rewritten. */
function providerToken(
  { name = '', config }: NonNullable<UserSettings['auth-provider']>,
  where: string,
): string {
  const message = `The login for ${where} uses the auth-provider "${name}"`;
  if (name !== 'oidc')
    throw kubeconfigErrors.unsupportedLogin({ message: `${message}, which is not supported.` });
  if (config?.['id-token'] !== undefined) return config['id-token'];
  throw kubeconfigErrors.unsupportedLogin({
    message: `${message}, but has no id-token.`,
    next: 'Run "kubectl auth whoami" to get a token. For scheduled backups, use a credential plugin or a service account.',
  });
}
