import assert from 'node:assert/strict';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { MASTER_TOKEN } from './support';

export type Json = Record<string, unknown>;

/** Returns the record at this path of the API, or undefined. */
export async function recordAt(consul: RunningConsul, path: string): Promise<Json | undefined> {
  const { status, body } = await consul.request('GET', `/v1/${path}`);
  return status === 200 ? (JSON.parse(body.toString()) as Json) : undefined;
}

/** The command line, with one Consul as the cluster "prod". */
export async function commandLineFor(connection: Json, token = MASTER_TOKEN) {
  const folder = await temporaryFolder('records');
  const cli = new CliWorkspace(folder.path, { TOKEN: token });
  await cli.configure({ prod: { system: 'consul', token: { env: 'TOKEN' }, ...connection } });

  /** Returns all output, in one line. */
  const expectExit = async (code: number, args: string[], env: Record<string, string> = {}) => {
    const result = await cli.run(args, env);
    const raw = result.out + result.err;
    assert.equal(result.code, code, raw);
    return { raw, text: raw.replace(/\s+/g, ' ') };
  };
  return {
    remove: () => folder.remove(),
    expectExit,
    async backUp() {
      await expectExit(0, ['backup', 'prod']);
      return (await cli.run(['list', 'prod', '--quiet'])).out.split('\n')[0] ?? '';
    },
    restore: (code: number, backup: string, paths: string[], ...more: string[]) =>
      expectExit(code, [
        ...['restore', backup, '--yes', ...more],
        ...paths.flatMap((path) => ['--only', path]),
      ]),
    /** Runs the command that an output has printed after these words. */
    follow({ raw }: { raw: string }, words: RegExp, env: Record<string, string> = {}) {
      const printed = /cluster-backup ([^"\n]*)/.exec(raw.slice(raw.search(words)))?.[1];
      assert.ok(words.test(raw) && printed, raw);
      const args = printed.split(' ');
      return expectExit(0, args.includes('--yes') ? args : [...args, '--yes'], env);
    },
  };
}

export type RecordCommandLine = Awaited<ReturnType<typeof commandLineFor>>;
