import assert from 'node:assert/strict';
import { copyFile, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RunningEngine } from '../../programs/docker/engine';
import { temporaryFolder } from '../../programs/folders';
import { run } from '../../programs/processes';
import type { Manifest } from '../../../src/core/model/model';
import type { PlanLine } from '../../../src/core/model/plan';
import { smallCluster, swarmArchive } from '../../support/snapshots/swarm';
import { setFault } from '../../mocks/ucp/image';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { UcpFixture, listByGnuPg } from './fixture';
import { sharedSwarm } from '../swarm/support/sharedSwarm';
import { wipeEngine } from '../swarm/support/swarmFixture';

const PASSPHRASE = 'every "word" of it \\ is secret';

interface Document {
  plan: { items: PlanLine[]; on?: string; candidates?: { name: string }[]; possible?: boolean };
  backup: { manifest: Manifest; path: string };
  exported: string;
  verification: { result: string };
  report: { facts: { rule: string } };
  product: { id: string };
  manifest: { source: Record<string, string> };
  rule: { id: string; holds: boolean };
  certificates: { path: string }[];
}

describe('The command line with UCP @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  /** All that was printed. */
  let output = '';

  before(async () => {
    engine = await sharedSwarm('manager1');
    folder = await temporaryFolder('cli-ucp');
    at = new CliWorkspace(folder.path, { UCP_PASS: PASSPHRASE });
    const encryption = { passphrase: { env: 'UCP_PASS' } };
    const entry = { system: 'ucp', host: engine.host, encryption };
    await at.configure({ ours: entry, theirs: { ...entry, encryptedBy: 'product' } });
  });
  after(async () => {
    await wipeEngine(engine);
    await folder.remove();
  });

  const call = async (args: string[], code = 0, env: Record<string, string> = {}) => {
    const result = await at.run([...args, '--verbose'], env);
    output += result.out + result.err;
    assert.equal(result.code, code, `${args.join(' ')}: ${result.err}`);
    return result;
  };
  const json = async (args: string[], code = 0): Promise<Document> =>
    JSON.parse((await call([...args, '--json'], code)).out) as Document;
  const codes = ({ plan }: Document, severity?: string) =>
    plan.items
      .filter((line) => severity === undefined || line.severity === severity)
      .map((line) => line.code);

  // The kind of encryption is independent of the version.
  for (const { version, rule, cluster } of [
    { version: '3.1.16', rule: 'older', cluster: 'theirs' },
    { version: '3.8.1', rule: 'current', cluster: 'ours' },
  ]) {
    describe(version, () => {
      before(async () => {
        const site = await UcpFixture.make(engine);
        await site.install(version);
        await site.remove();
      });

      it(`backs up, verifies, inspects, exports and plans a restore (encrypted: ${cluster})`, async () => {
        const told = await json(['backup', cluster, '--dry-run']);
        assert.equal(told.plan.on, 'manager1');
        assert.deepEqual(
          told.plan.candidates?.map(({ name }) => name),
          ['manager1'],
        );
        const expected = rule === 'older' ? 'ucp.stops' : 'ucp.nothingStops';
        assert.ok(codes(told).includes(expected), codes(told).join());
        assert.equal(codes(told).includes('ucp.passphraseShown'), cluster === 'theirs');

        const { backup } = await json(['backup', cluster]);
        const { id, encryption, system, file } = backup.manifest;
        assert.deepEqual([system.version, encryption.kind], [version, 'passphrase']);
        const verified = await json(['verify', id]);
        assert.equal(verified.verification.result, 'ok');
        assert.equal(verified.report.facts.rule, rule);
        const shown = await json(['show', id, '--contents']);
        assert.deepEqual([shown.rule.id, shown.rule.holds], [rule, true]);
        assert.equal(shown.manifest.source['node'], 'manager1');
        assert.ok(shown.certificates.length > 3);
        const { out } = await call(['show', id, '--contents']);
        assert.match(out, new RegExp(`Product +(Docker UCP|Mirantis MKE) ${version}\n`));

        const exported = join(folder.path, `${cluster}-${version}`);
        assert.equal((await json(['export', id, exported])).exported, exported);
        const names = await listByGnuPg(exported, PASSPHRASE);
        assert.ok(names.includes('./ucp-controller-server-certs/key.pem'));
        assert.equal(names.includes('./ucp-node-certs/key.pem'), rule === 'older');
        assert.deepEqual(await readFile(exported), await readFile(backup.path), file);

        const plan = await json(['restore', id, '--to', cluster, '--dry-run'], 3);
        assert.deepEqual(codes(plan, 'blocker'), ['ucp.installed']);
        const able = ['--answer', `uninstall=${version}`, '--dry-run'];
        const free = await json(['restore', id, '--to', cluster, ...able]);
        assert.deepEqual(codes(free, 'blocker'), []);
        for (const code of ['ucp.version', 'ucp.uninstall', 'ucp.sameSwarm', 'ucp.sound']) {
          assert.ok(codes(free).includes(code), code);
        }
      });
    });
  }

  // In its own block, because mocha would run a bare test before the other blocks.
  describe('afterwards', () => {
    it('refuses to plan a restore from an incomplete backup', async () => {
      const whole = join(folder.path, 'ours-3.8.1');
      await copyFile(whole, join(folder.path, 'cut.tar'));
      await truncate(join(folder.path, 'cut.tar'), 20_000);
      const open = ['--passphrase-env', 'PW', '--to', 'ours', '--dry-run'];
      const blocked = async (args: string[], code: string, reason: RegExp) => {
        const result = await call(['restore', ...args], 3, { PW: PASSPHRASE });
        assert.ok(result.err.includes(`[${code}]`), result.err);
        assert.match(result.out + result.err, reason);
        assert.match(result.err, /Next: \S/);
        assert.doesNotMatch(result.out, /ucp\.sound/);
      };
      await blocked(['./cut.tar', ...open], 'core.notRestorable', /file is incomplete/);
      await writeFile(join(folder.path, 'other.tar'), await swarmArchive(await smallCluster()));
      const other = ['./other.tar', '--to', 'ours', '--dry-run'];
      await blocked(other, 'core.notRestorable', /it is a [Ss]warm backup/);
      const { err } = await call(
        ['restore', './ours-3.8.1', ...open],
        ...([3, { PW: 'not this one' }] as const),
      );
      assert.ok(err.includes('[openpgp.wrongPassphrase]'), err);
    });

    it('reports why the product failed, without the passphrase', async () => {
      await setFault(engine, 'exit1HalfWay');
      try {
        const { err } = await call(['backup', 'theirs'], 1);
        assert.match(err, /exit code 1.*unable to back up etcd.*\[ucp\.failed\]/);
      } finally {
        await setFault(engine, undefined);
      }
    });

    it('leaves the passphrase in no output and in no file', async () => {
      const forms = [PASSPHRASE, JSON.stringify(PASSPHRASE).slice(1, -1)];
      assert.ok(output.includes('Step 3 of 4'), 'the product’s own log was printed');
      for (const form of forms) {
        assert.ok(!output.includes(form));
        const script = 'grep -rlF -e "$1" "$2" || [ $? -eq 1 ]';
        assert.equal(await run('sh', ['-c', script, 'sh', form, folder.path]), '');
      }
      const { activities } = (await at.json(['manage', 'activities'])) as {
        activities: { kind: string }[];
      };
      assert.ok(activities.some(({ kind }) => kind === 'backup'));
    });
  });
});
