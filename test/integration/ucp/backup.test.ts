import assert from 'node:assert/strict';
import type { RunningEngine } from '../../programs/docker/engine';
import { run } from '../../programs/processes';
import { waitFor } from '../../programs/wait';
import { setFault, type UcpFault } from '../../mocks/ucp/image';
import { testContext } from '../../unit/systems/shared/context';
import { UcpFixture, listByGnuPg, expectError, words } from './fixture';
import { expectStored } from '../../support/expectResult';
import { ucp as ucpDefinition } from '../../../src/systems/ucp/definition';
import { planBackupOf } from '../../support/capabilities';
import { sharedSwarm } from '../swarm/support/sharedSwarm';
import { wipeEngine } from '../swarm/support/swarmFixture';

const PASSPHRASE = 'correct horse battery';
const KEY = './ucp-controller-server-certs/key.pem';
const origin = { kind: 'manual' } as const;

/** One of each kind; what differs from version to version is in versions.test.ts. */
const FAMILIES = [
  { version: '3.8.1', stops: false, image: 'mirantis/ucp:3.8.1' },
  { version: '3.1.16', stops: true, image: 'mirantis/ucp:3.1.16' },
];

interface Inspected {
  Config: { Cmd: string[]; Tty: boolean; OpenStdin: boolean; Labels: Record<string, string> };
  HostConfig: { LogConfig: { Type: string }; Binds: string[] };
}

describe('UCP with the vendor’s backup container @repeatable', function () {
  this.timeout(300_000);
  let engine: RunningEngine;
  let site: UcpFixture;
  const us = { kind: 'passphrase', passphrase: PASSPHRASE } as const;

  before(async () => {
    engine = await sharedSwarm('manager1');
  });
  beforeEach(async () => {
    site = await UcpFixture.make(engine);
  });
  afterEach(async () => {
    await setFault(engine, undefined);
    await site.remove();
  });
  after(() => wipeEngine(engine));

  const inspect = async (): Promise<{ text: string; of: Inspected }> => {
    const text = await engine.docker('inspect', 'ucp');
    return { text, of: (JSON.parse(text) as [Inspected])[0] };
  };
  /** A backup that hangs in its container, and how to end it. */
  const hanging = async (fields: Record<string, unknown> = {}) => {
    await setFault(engine, 'hang');
    const stop = new AbortController();
    const context = testContext(stop.signal);
    const backup = site.operations.backup({ cluster: site.cluster(fields, us), origin }, context);
    backup.catch(() => undefined);
    await waitFor(
      'the product to be in the middle',
      () =>
        Promise.resolve(context.phases.some((phase) => phase.startsWith('Step 2')) || undefined),
      { timeoutMs: 120_000, giveUp: () => undefined },
    );
    return { backup, stop };
  };

  for (const { version, stops, image } of FAMILIES) {
    describe(version, () => {
      before(async () => {
        const installer = await UcpFixture.make(engine);
        await installer.install(version);
        await installer.remove();
      });

      it('is backed up, encrypted by us, and opens with GnuPG and tar alone', async () => {
        const before = await site.parts();
        const context = testContext();
        const { manifest, path } = await expectStored(
          site.operations.backup({ cluster: site.cluster({}, us), origin }, context),
        );
        const names = await listByGnuPg(path, PASSPHRASE);
        assert.ok(names.includes(KEY));
        assert.equal(names.includes('./ucp-node-certs/key.pem'), stops);
        assert.equal(manifest.system.version, version);
        assert.equal(manifest.encryption.kind, 'passphrase');
        const instance = await engine.docker('info', '--format', '{{.Swarm.Cluster.ID}}');
        const { source } = manifest;
        assert.deepEqual(
          [source?.image, source?.node, source?.instance],
          [image, 'manager1', instance.trim()],
        );
        const { counts } = await site.adapter().inventory(context);
        assert.equal(counts.Volume, stops ? manifest.counts?.Volume : undefined);
        assert.ok(
          context.phases.some((phase) => /Step 3 of 4/.test(phase)),
          context.phases.join(),
        );
        await site.assertClean(1);
        assert.deepEqual(await site.parts(), before);
      });

      it('shows in the plan what the backup does', async () => {
        const { items, on } = await planBackupOf(
          ucpDefinition,
          site.adapter(),
          { mode: 'container', encryption: us },
          testContext(),
        );
        assert.equal(on, 'manager1');
        const codes = items.map(({ code }) => code);
        assert.equal(codes.includes('ucp.stops'), stops);
        assert.equal(codes.includes('ucp.singleManager'), stops);
        assert.equal(codes.includes('ucp.nothingStops'), !stops);
        assert.ok(codes.includes('ucp.notIncluded'));
        assert.ok(items.every(({ severity }) => severity !== 'blocker'));
      });

      it('runs without a TTY, log or visible passphrase, refuses a second run, and can be cancelled @once', async () => {
        const before = await site.parts();
        const { backup, stop } = await hanging();
        const { text, of } = await inspect();
        assert.ok(!text.includes(PASSPHRASE));
        const instance = (await engine.docker('info', '--format', '{{.Swarm.Cluster.ID}}')).trim();
        assert.deepEqual(
          of.Config.Cmd,
          stops
            ? ['backup', '--jsonlog', '--id', instance]
            : ['backup', '--jsonlog', '--no-passphrase'],
        );
        assert.equal(of.Config.Tty, false);
        assert.equal(of.Config.OpenStdin, false);
        assert.equal(of.HostConfig.LogConfig.Type, 'none');
        assert.deepEqual(of.HostConfig.Binds, ['/var/run/docker.sock:/var/run/docker.sock']);
        assert.match(of.Config.Labels['cluster-backup.run'] ?? '', /^[0-9a-z]{26}$/);
        const meanwhile = await site.parts();
        if (stops) assert.deepEqual(meanwhile.running, []);
        else assert.deepEqual(meanwhile, before);

        const other = await UcpFixture.make(engine);
        const second = other.operations.backup({ cluster: other.cluster(), origin }, testContext());
        // Up to 3.1, the controller is stopped by now, but its label still exists.
        const { message } = await expectError(second, 'ucp.busy');
        assert.match(message, /backup of .*ucp:.* runs since .*another run of Cluster Backup/);
        const plan = await planBackupOf(
          ucpDefinition,
          other.adapter(),
          { mode: 'container' },
          testContext(),
        );
        assert.deepEqual(
          plan?.items.filter(({ severity }) => severity === 'blocker').map(({ code }) => code),
          ['ucp.busy'],
        );
        await other.remove();

        stop.abort();
        await expectError(backup, 'core.cancelled');
        await site.assertClean();
        assert.deepEqual(await site.parts(), before);
      });
    });
  }

  describe('encrypted by the product', () => {
    it('is stored unchanged, and opens with only GnuPG and tar', async () => {
      await site.install('3.8.1');
      const cluster = site.cluster({ encryptedBy: 'product' }, us);
      const backup = await expectStored(site.operations.backup({ cluster, origin }, testContext()));
      assert.equal(backup.manifest.encryption.kind, 'passphrase');
      assert.ok((await listByGnuPg(backup.path, PASSPHRASE)).includes(KEY));
      assert.match(await run('file', ['-b', backup.path]).catch(() => 'PGP'), /PGP|GPG/);
      await site.assertClean(1);
    });

    it('is not stored if the encrypted message is truncated', async () => {
      await site.install('3.8.1');
      await setFault(engine, 'cutMessage');
      const cluster = site.cluster({ encryptedBy: 'product' }, us);
      await expectError(
        site.operations.backup({ cluster, origin }, testContext()),
        'openpgp.damaged',
      );
      await site.assertClean();
    });

    it('warns that the passphrase is visible, and refuses a missing or short passphrase', async () => {
      await site.install('3.8.1');
      const fields = { encryptedBy: 'product' };
      const plan = (encryption: object) =>
        planBackupOf(
          ucpDefinition,
          site.adapter(fields),
          { mode: 'container', encryption: encryption as typeof us },
          testContext(),
        );
      const codes = async (encryption: object) =>
        (await plan(encryption))?.items.map(({ code, severity }) => `${severity} ${code}`) ?? [];
      assert.ok((await codes(us)).includes('warning ucp.passphraseShown'));
      assert.ok((await codes({ kind: 'none' })).includes('blocker ucp.needsPassphrase'));
      const short = { kind: 'passphrase', passphrase: 'too short' } as const;
      assert.ok((await codes(short)).includes('blocker ucp.passphraseTooShort'));
      for (const [encryption, code] of [
        [{ kind: 'none' }, 'ucp.needsPassphrase'],
        [short, 'ucp.passphraseTooShort'],
      ] as const) {
        const cluster = site.cluster(fields, encryption);
        await expectError(site.operations.backup({ cluster, origin }, testContext()), code);
        await site.assertClean();
      }
    });
  });

  describe('without encryption', () => {
    it('is stored as the plain tar file that the product wrote', async () => {
      await site.install('3.8.1');
      const { path, manifest } = await expectStored(
        site.operations.backup({ cluster: site.cluster(), origin }, testContext()),
      );
      assert.equal(manifest.encryption.kind, 'none');
      assert.ok(words(await run('tar', ['--list', '--file', path])).includes(KEY));
      const plan = await planBackupOf(
        ucpDefinition,
        site.adapter(),
        { mode: 'container', encryption: { kind: 'none' } },
        testContext(),
      );
      assert.ok(plan?.items.some(({ code }) => code === 'ucp.notEncrypted'));
    });
  });

  describe('with a fault', () => {
    const halfWay: [UcpFault, code: string, words: RegExp] = [
      'exit1HalfWay',
      'ucp.failed',
      /exit code 1.*unable to back up etcd: context deadline/,
    ];
    const faults: (typeof halfWay)[] = [
      halfWay,
      ['fatalButZero', 'ucp.failed', /unable to back up rethinkdb: connection refused/],
      ['cut', 'snapshot.truncated', /is cut off/],
      ['noKey', 'snapshot.ucpUnsound', /key\.pem is missing/],
      ['notATar', 'snapshot.notUcp', /not a backup of UCP or MKE/],
    ];
    const fails = async (version: string, [fault, code, reason]: (typeof faults)[number]) => {
      await site.install(version);
      await setFault(engine, fault);
      const cluster = site.cluster({}, us);
      const error = await expectError(
        site.operations.backup({ cluster, origin }, testContext()),
        code,
      );
      assert.match(error.message, reason);
      await site.assertClean();
    };

    for (const how of faults) {
      it(`reports the failure, and leaves nothing behind: ${how[0]}`, () => fails('3.8.1', how));
    }

    it('is not misled by a noisy log', async () => {
      await site.install('3.8.1');
      await setFault(engine, 'noise');
      await site.operations.backup({ cluster: site.cluster({}, us), origin }, testContext());
      await site.assertClean(1);
    });

    it('refuses without the image, and says how to get it', async () => {
      await site.install('3.8.1');
      const cluster = site.cluster({ image: 'registry.example/ucp' }, us);
      const error = await expectError(
        site.operations.backup({ cluster, origin }, testContext()),
        'ucp.imageMissing',
      );
      assert.match(error.next, /docker pull registry\.example\/ucp:3\.8\.1/);
      await site.assertClean();
    });

    it('refuses to start while another UCP container runs, and leaves that container alone', async () => {
      await site.install('3.8.1');
      await engine.docker(
        'run',
        '-d',
        '--name',
        'ucp',
        '--entrypoint',
        '/bin/sleep',
        'mirantis/ucp:3.8.1',
        '600',
      );
      const attempt = site.operations.backup(
        { cluster: site.cluster({}, us), origin },
        testContext(),
      );
      const error = await expectError(attempt, 'ucp.busy');
      assert.match(error.message, /not started by Cluster Backup/);
      assert.equal((await site.containers('ucp')).length, 1);
      await engine.docker('rm', '--force', 'ucp');
      await site.assertClean();
    });

    it('restarts the containers that the backup had stopped (3.1)', () => fails('3.1.16', halfWay));

    it('stops a backup container that produces no output', async () => {
      await site.install('3.1.16');
      await setFault(engine, 'hang');
      const cluster = site.cluster({ timeouts: { silence: 12 } }, us);
      const error = await expectError(
        site.operations.backup({ cluster, origin }, testContext()),
        'ucp.silent',
      );
      assert.match(error.message, /for 12 seconds.*Step 2 of 4/);
      await site.assertClean();
    });

    it('counts the backup of an unhealthy manager as incomplete', async () => {
      await site.install('3.2.6');
      await engine.docker('kill', 'ucp-controller');
      const { manifest } = await expectStored(
        site.operations.backup({ cluster: site.cluster({}, us), origin }, testContext()),
      );
      assert.deepEqual(manifest.incomplete, ['manager/manager1']);
      assert.match(manifest.notes?.join() ?? '', /was not healthy/);
    });

    it('keeps a backup that only has fewer files than usual, with a note', async () => {
      await site.install('3.1.16', { files: 1 });
      const cluster = site.cluster({}, us);
      const { manifest } = await expectStored(
        site.operations.backup({ cluster, origin }, testContext()),
      );
      assert.match(manifest.notes?.join() ?? '', /It has \d+ files .* expects at least 101/);
      await site.assertClean(1);
    });
  });
});
