import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { finished } from 'node:stream/promises';
import { withTimeLimit } from '../../../core/util/timeLimit';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { Demultiplexer } from '../engine/demultiplex';
import type { DockerEngine, EngineRequest } from '../engine/engine';
import { isStatus, unlessNotFound } from '../engine/errors';
import { RELAY_HEARTBEAT_MS } from '../engine/relayPool';
import { gatewayDefinition, type RelayIdentity } from './definitions';

const START_TIMEOUT_MS = 60_000;
/** A little more than the gateway's own limit for removing the relay. */
const STOP_SECONDS = 70;

/** The relay's container on a manager. It starts before the other parts, because it removes them. */
export class Gateway {
  readonly #path: string;
  readonly #stopped = new AbortController();
  #connection: Duplex | undefined;
  #heartbeat: NodeJS.Timeout | undefined;

  constructor(
    private readonly engine: DockerEngine,
    readonly name: string,
  ) {
    this.#path = `/containers/${name}`;
  }

  /** @returns the ID of the secret with the key */
  async start(relay: RelayIdentity, signal: AbortSignal): Promise<string> {
    const { engine } = this;
    const body = gatewayDefinition(relay);
    await this.post('/containers/create', { query: { name: relay.name }, body });
    const connection = await this.#attach();
    const output = connection.pipe(new Demultiplexer(engine.where, () => undefined));
    connection.on('error', (error) => output.destroy(error));
    const firstOutput = Promise.race([once(output, 'data'), finished(output)]);
    this.#heartbeat = setInterval(() => this.#sendHeartbeat(), RELAY_HEARTBEAT_MS).unref();
    const [greeting] = await Promise.all([
      untilCancelled(firstOutput, withTimeLimit(signal, START_TIMEOUT_MS)),
      this.post(`${this.#path}/start`),
    ]);
    const line = String(greeting ?? `${relay.image} does not have Node.js 18 or later`).trim();
    const [, secretId] = /^ready (\w+)$/.exec(line) ?? [];
    if (secretId === undefined) throw new Error(line);
    return secretId;
  }

  async joinNetwork(): Promise<void> {
    const { name } = this;
    const body = { Container: name };
    await this.post('/networks/none/disconnect', { body });
    await this.post(`/networks/${name}/connect`, { body });
  }

  /** Sends a change to the manager. It is not cancelled, or it could take effect after the relay was removed. */
  post(path: string, request: Partial<EngineRequest> = {}): Promise<unknown> {
    const { signal } = this.#stopped;
    return this.engine.json(path, { method: 'POST', purpose: 'run the relay', signal, ...request });
  }

  /** Waits until the gateway has removed the relay. */
  async stop(): Promise<void> {
    clearInterval(this.#heartbeat);
    try {
      const patient = { query: { t: STOP_SECONDS }, timeout: STOP_SECONDS + 10 };
      await unlessNotFound(this.post(`${this.#path}/stop`, patient));
      // Only a container that has run removes itself.
      await this.post(this.#path, { method: 'DELETE', query: { force: true } });
    } catch (error) {
      if (!isStatus(error, 404, 409)) throw error;
    } finally {
      this.#stopped.abort();
    }
  }

  async #attach(): Promise<Duplex> {
    this.#connection = await this.engine.attach(`${this.#path}/attach`, {
      query: { stream: true, stdin: true, stdout: true },
      purpose: 'run the relay',
      signal: this.#stopped.signal,
    });
    // The next heartbeat connects again.
    return this.#connection.on('error', () => undefined);
  }

  #sendHeartbeat(): void {
    if (this.#connection?.readable === true) {
      this.#connection.write('.');
      return;
    }
    this.#attach().then(
      (connection) => connection.resume().write('.'),
      () => undefined,
    );
  }
}
