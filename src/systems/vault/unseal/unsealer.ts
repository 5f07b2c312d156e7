import { advise, commandPart, type Advice, perCaller } from '../../../core/advice';
import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { counted } from '../../../text/figures';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import type { VaultClient } from '../api/client';
import type { VaultCluster } from '../api/cluster';
import { sealStatusSchema } from '../api/sys';
import { vaultErrors } from '../errors';
import { needsKeys, readServer, type ServerState } from './servers';

export const UNSEAL_STEP = 'unseal';
export const SERVERS_FIELD = 'servers';

/** Unseals servers with keys that it asks for once. Clients exist only for addresses that may get the token. */
export class Unsealer {
  readonly #keys: (string | undefined)[] = [];

  /** @param keyName for the question: "Unseal key" */
  constructor(
    private readonly keyName: string,
    private readonly context: RunContext,
  ) {}

  /**
   * Returns the servers that need more keys. They keep those that were entered, so that others can add theirs.
   *
   * @throws `hashicorpVault.keyRefused`
   */
  async unseal(servers: readonly ServerState[]): Promise<ServerState[]> {
    const results: ServerState[] = [];
    for (const server of servers) results.push(await this.#unsealOne(server));
    return results.filter(needsKeys);
  }

  async #unsealOne(before: ServerState): Promise<ServerState> {
    const server = { ...before };
    for (let index = 0; server.seal !== undefined && needsKeys(server); index++) {
      const { progress, threshold } = server.seal;
      const title = `${this.keyName}, ${progress + 1} of ${threshold}`;
      if (index === this.#keys.length)
        this.#keys.push(await this.context.askKey?.({ title, index }));
      const key = this.#keys[index];
      if (key === undefined) break;
      this.context.progress({ phase: `Unsealing ${server.client.address}` });
      server.seal = (await this.#sendKey(before, key)) ?? server.seal;
    }
    return server;
  }

  async #sendKey({ client, seal: atStart }: ServerState, key: string) {
    const request = {
      path: '/v1/sys/unseal',
      purpose: 'unseal',
      open: true,
      signal: this.context.signal,
    };
    try {
      return await client.send(
        { ...request, method: 'PUT', body: { key }, secrets: [key] },
        sealStatusSchema,
      );
    } catch (error) {
      if (!hasHttpStatus(error, 400) && !hasHttpStatus(error, 500)) throw error;
      const message = messageOf(error);
      const earlier = atStart?.progress ?? 0;
      // Vault tests the keys only together, and then discards them all. After a malformed key, it keeps the others.
      if (earlier === 0 || (await readServer(client, request.signal)).seal?.progress !== 0)
        throw vaultErrors.keyRefused({ message });
      throw vaultErrors.keyRefused({
        message: `${message} The server already had ${counted(earlier, 'key')} from an earlier attempt, so your keys may be right.`,
        next: 'The server has discarded the entered keys, so enter all keys again. After a restore, those from the time of the backup apply. If they are refused again, restart the server first.',
      });
    }
  }
}

/** Says how to continue later. A sealed cluster can't list its servers, so the command names them. */
export function unsealAdvice({ target }: VaultCluster, clients: readonly VaultClient[]): Advice {
  const others = clients
    .map(({ address }) => address)
    .filter((address) => !target.addresses.includes(address));
  const answer = others.length === 0 ? [] : ['--answer', `${SERVERS_FIELD}=${others.join(',')}`];
  const unseal = commandPart({ type: 'recover', step: UNSEAL_STEP }, target.name, ...answer);
  return advise`To unseal, run ${unseal}.${perCaller(' In a script, add --yes, and --keys-file or --keys-env.')}`;
}
