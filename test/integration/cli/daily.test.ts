import assert from 'node:assert/strict';
import { openSync } from 'node:fs';
import { z } from 'zod';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { temporaryFolder } from '../../programs/folders';
import { freePort } from '../../programs/ports';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

describe('The command line in daily use', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;

  before(async () => {
    consul = await sharedConsul();
    folder = await temporaryFolder('daily');
    at = new CliWorkspace(folder.path);
    const gone = `http://127.0.0.1:${await freePort()}`;
    await at.configure({
      prod: { system: 'consul', address: consul.address },
      gone: { system: 'consul', address: gone },
      test: { system: 'consul', address: consul.address },
    });
  });
  after(() => folder.remove());

  it('backs up all clusters, even after one that is unreachable', async () => {
    const { code, out, err } = await at.run(['backup', '--all', '--label', 'nightly', '--json']);
    assert.equal(code, 1, err);
    const { results } = z
      .object({
        results: z.array(
          z.object({
            cluster: z.string(),
            backup: z.object({ manifest: z.object({ label: z.literal('nightly') }) }).optional(),
            error: z.object({ code: z.string(), next: z.string() }).optional(),
          }),
        ),
      })
      .parse(JSON.parse(out));
    assert.deepEqual(
      results.map(({ cluster, backup }) => [cluster, backup !== undefined]),
      [
        ['prod', true],
        ['gone', false],
        ['test', true],
      ],
    );
    assert.match(err, /not backed up: gone\./);
    assert.equal((await at.run(['backup', 'prod', '--all'])).code, 2);
  });

  it('reports a full disk when it writes to standard output', async () => {
    const [backup] = outputSchemas.list.parse(await at.json(['list', 'prod'])).backups;
    const full = openSync('/dev/full', 'w');
    const { result } = at.start(['export', backup?.manifest.id ?? '', '-'], {
      stdio: ['ignore', full, 'pipe'],
    });
    const { code, err } = await result;
    assert.equal(code, 1, err);
    assert.match(err, /standard output.*full.*\[vault\.diskFull\]/);
  });

  it('filters the list by count, time and label', async () => {
    await at.run(['backup', 'prod', '--label', 'by-hand']);
    const ids = async (...options: string[]) =>
      outputSchemas.list
        .parse(await at.json(['list', ...options]))
        .backups.map((b) => b.manifest.label);
    assert.deepEqual(await ids('--limit', '1'), ['by-hand']);
    assert.deepEqual(await ids('--label', 'night'), ['nightly', 'nightly']);
    assert.deepEqual(await ids('--since', '1h', 'test'), ['nightly']);
    assert.deepEqual(await ids('--since', '1 hour ago', '--at', 'now', 'test'), ['nightly']);
    assert.deepEqual(await ids('--at', 'yesterday 00:00'), []);
    assert.deepEqual(await ids('--since', 'now'), []);
    assert.equal((await at.run(['list', '--since', 'soon'])).code, 2);
  });

  it('shows the result and next step of each check in "status --deep"', async () => {
    const { code, out, err } = await at.run(['status', '--deep']);
    assert.equal(code, 1);
    assert.match(out, /^ok {4}configuration: .* has 3 clusters\.$/m);
    assert.match(out, /^ok {4}prod, connection: .* is healthy\.$/m);
    assert.match(out, /^BAD {3}gone, connection: .*\n {6}Next: /m);
    assert.match(out, /^BAD {3}gone, backups: .*no backups.*\n {6}Next: .*backup gone/m);
    assert.match(out, /^WARN {2}prod, encryption: .*not encrypted/m);
    assert.match(err, /\[cli\.unwell\]/);
  });
});
