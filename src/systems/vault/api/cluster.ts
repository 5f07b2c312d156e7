import { hasCode, rewordError } from '../../../core/errors';
import type { ConnectedCluster } from '../../../core/ports';
import type { Environment, HttpSettings } from '../../shared/http/settings';
import { type Token, TokenCache, type Tokens } from '../../shared/http/tokenCache';
import { loadServerSettings } from '../../shared/raft/connection';
import { vaultErrors } from '../errors';
import { normalizeAddress } from '../../shared/http/address';
import { VaultClient } from './client';
import { findLeader } from './leader';
import { configuredToken, logIn, logOut } from './login';
import { resolveTarget, type VaultTarget } from './target';
import { trustIn } from './trust';

const TOKEN_MARGIN_MS = 10_000;

/** The servers of one cluster, which share a login. */
export class VaultCluster {
  readonly #clients = new Map<string, VaultClient>();
  readonly #closed = new AbortController();
  readonly #tokens = new TokenCache(() => this.#requestToken(), TOKEN_MARGIN_MS);
  #mayBeNew = false;
  #lacksAppRole = false;
  #target: VaultTarget | undefined;
  #session: { token: string; client: VaultClient } | undefined;

  constructor(
    private readonly connected: ConnectedCluster,
    private readonly env: Environment,
  ) {}

  /** @throws `hashicorpVault.badConnection` */
  get target(): VaultTarget {
    return (this.#target ??= resolveTarget(this.connected, this.env));
  }

  /** Says that the cluster is the target of a restore, and so may lack the AppRole. */
  expectRestore(): void {
    this.#mayBeNew = true;
  }

  /** Says which login needs the right to restore: a root token in the environment does not replace a configured login. */
  restoreRightAdvice(path: string): string {
    const { login, toolLogin, product } = this.target;
    const variable = `${product.prefix}_TOKEN`;
    const usesToolToken =
      this.#lacksAppRole || (login.kind === 'token' && login.token.trim() === toolLogin?.token);
    if (usesToolToken)
      return `Grant the token in ${variable} "update" on ${path}, or use another token.`;
    const configured = login.kind === 'appRole' ? 'AppRole' : 'token';
    return `Grant the configured ${configured} "update" on ${path}. ${variable} is not used, because the cluster has its own login.`;
  }

  /** The same servers with another login. The caller closes it. */
  withToken(token: string): VaultCluster {
    const other = new VaultCluster(this.connected, this.env);
    other.#target = { ...this.target, login: { kind: 'token', token } };
    return other;
  }

  configured(): VaultClient[] {
    return this.target.addresses.map((address) => this.member(address));
  }

  /** Whether an address that a server names may get the token or unseal keys. */
  mayContact(address: string): boolean {
    return trustIn(address, this.target) !== undefined;
  }

  /** @throws `hashicorpVault.leaderNotTrusted` unless `mayContact` */
  member(named: string): VaultClient {
    const { name, title } = this.target;
    if (!this.mayContact(named)) {
      throw vaultErrors.leaderNotTrusted({
        message: `${title} names a server whose address can't be verified.`,
      });
    }
    const address = normalizeAddress(named);
    const where = `${title} at ${address}`;
    const tokens: Tokens = {
      get: (signal) => this.#tokenFor(address, signal),
      drop: (token) => this.#tokens.drop(token),
    };
    const client =
      this.#clients.get(address) ??
      new VaultClient(name, address, where, () => this.#settings(address, where), tokens);
    this.#clients.set(address, client);
    return client;
  }

  /** Looks for the leader, again at each call. @throws like `findLeader` */
  async leader(signal: AbortSignal, options?: { isDirect: boolean }): Promise<VaultClient> {
    return (await findLeader(this, signal, options)).client;
  }

  /** Makes the next request log in again: a restore voids all tokens that are newer than the snapshot. */
  async forgetLogin(): Promise<void> {
    this.#mayBeNew = false;
    const session = this.#session;
    this.#session = undefined;
    if (session !== undefined) await this.#tokens.drop(session.token);
  }

  async close(): Promise<void> {
    this.#closed.abort();
    if (this.#session !== undefined) await logOut(this.#session.client);
    this.#session = undefined;
    await Promise.all([...this.#clients.values()].map((one) => one.close()));
  }

  /** The token of Vault's own tool goes only to the server that this tool would use. */
  async #tokenFor(address: string, signal: AbortSignal): Promise<string> {
    if (!this.#mayBeNew) return this.#tokens.get(signal);
    const { toolLogin, product } = this.target;
    const toolToken = toolLogin?.address === address ? toolLogin.token : undefined;
    if (this.#lacksAppRole && toolToken !== undefined) return toolToken;
    try {
      return await this.#tokens.get(signal);
    } catch (error) {
      if (!hasCode(error, 'hashicorpVault.loginRefused')) throw error;
      this.#lacksAppRole = true;
      if (toolToken !== undefined) return toolToken;
      const ignored =
        toolLogin === undefined
          ? ''
          : `${product.prefix}_TOKEN was not used, because ${product.prefix}_ADDR is not ${address}. `;
      throw rewordError(error, ({ next }) => ({
        next: `${ignored}A new cluster has no AppRole yet. To restore into it, use a terminal with ${product.prefix}_ADDR=${address}, and with its root token in ${product.prefix}_TOKEN. If the cluster is not new: ${next}`,
      }));
    }
  }

  async #requestToken(): Promise<Token> {
    const { login } = this.target;
    if (login.kind !== 'appRole') return configuredToken(this.target);
    const client = await this.leader(this.#closed.signal);
    const token = await logIn(client, login, this.#closed.signal);
    this.#session = { token: token.value, client };
    return token;
  }

  async #settings(address: string, where: string): Promise<HttpSettings> {
    const { target } = this;
    // Vault's agent and proxy can require this header.
    const headers = { 'x-vault-request': 'true' };
    // Through a proxy, a request for this machine would leave it.
    const env = trustIn(address, target) === 'local' ? {} : this.env;
    const { badConnection, notVault: wrongProduct } = vaultErrors;
    const server = { ...target, address, where, headers };
    const settings = await loadServerSettings('vault', server, env, {
      badConnection,
      wrongProduct,
    });
    if (settings.tls !== undefined && target.caText !== undefined)
      settings.tls.ca = [target.caText];
    return settings;
  }
}
