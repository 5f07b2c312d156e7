import assert from 'node:assert/strict';
import { textAt } from '../../../src/systems/shared/jsonValues';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { waitFor } from '../../programs/wait';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { MASTER_TOKEN } from './support';

export type Values = Record<string, string>;

export const numbered = (folder: string, count: number, value: string): Values =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`${folder}${at}`, value + at]));

/** A Consul with the command line. Its keys are read and written without our code. */
export class KeySite {
  private constructor(
    readonly consul: RunningConsul,
    readonly proxy: FaultProxy,
    readonly cli: CliWorkspace,
    private readonly removeFolder: () => Promise<void>,
  ) {}

  static async start(options: Parameters<typeof startConsul>[0]): Promise<KeySite> {
    const consul = await startConsul(options);
    const proxy = await startFaultProxy(consul.address);
    const { path, remove } = await temporaryFolder('consul-transactions');
    const cli = new CliWorkspace(path, { TOKEN: MASTER_TOKEN });
    const token = { env: 'TOKEN' };
    await cli.configure({
      prod: { system: 'consul', address: proxy.address, token, encryption: 'none' },
    });
    return new KeySite(consul, proxy, cli, remove);
  }

  /** Waits for a rate limit. */
  async #send(method: string, path: string, body?: string) {
    const send = async () => {
      const reply = await this.consul.request(method, path, body === undefined ? {} : { body });
      return reply.status === 429 ? undefined : reply;
    };
    const reply = await waitFor(`${method} ${path}`, send, { timeoutMs: 30_000 });
    assert.ok([200, 404].includes(reply.status), String(reply.body));
    return reply;
  }

  async put(values: Values): Promise<void> {
    const steps = Object.entries(values).map(([Key, value]) => ({
      KV: { Verb: 'set', Key, Value: Buffer.from(value).toString('base64') },
    }));
    while (steps.length > 0)
      await this.#send('PUT', '/v1/txn', JSON.stringify(steps.splice(0, 64)));
  }

  async read(folder: string): Promise<Values> {
    const { status, body } = await this.#send('GET', `/v1/kv/${folder}?recurse`);
    const keys =
      status === 404 ? [] : (JSON.parse(String(body)) as { Key: string; Value: string }[]);
    return Object.fromEntries(keys.map(({ Key, Value }) => [Key, atob(Value)]));
  }

  deleteFolder(folder: string): Promise<unknown> {
    return this.#send('DELETE', `/v1/kv/${folder}?recurse`);
  }

  async backUp(): Promise<string> {
    return textAt(await this.cli.json(['backup', 'prod']), 'backup', 'manifest', 'id') ?? '';
  }

  /** Runs a command that must end with this exit code. */
  async run(command: string, code = 0, env: Record<string, string> = {}) {
    const sentBefore = this.proxy.requests.length;
    const { code: ended, out, err } = await this.cli.run(command.split(' '), env);
    const printed = out + err;
    assert.equal(ended, code, printed);
    const safety = /restore (\w+) --go-back/.exec(printed.replace(/\s+/g, ' '))?.[1] ?? '';
    return {
      printed,
      safety,
      paths: this.proxy.requests.slice(sentBefore).map(({ path }) => path),
    };
  }

  async stop(): Promise<void> {
    await this.proxy.close();
    await this.consul.stop();
    await this.removeFolder();
  }
}
