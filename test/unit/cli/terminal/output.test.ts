import assert from 'node:assert/strict';
import { coreErrors } from '../../../../src/core/errors';
import { backupFolderErrors } from '../../../../src/host/fs/errors';
import type { RunContext } from '../../../../src/core/ports';
import { backup, type CliScenario, cluster, ID, OTHER_ID, paramsOfCall, run } from '../mocks';

describe('Output of the command line', () => {
  const operations: CliScenario['operations'] & object = {
    backup: (_, context: RunContext) => {
      context.progress({ phase: 'Backing up', done: 5, unit: 'bytes' });
      context.log.info('Told.');
      context.log.warn('Mind this.');
      context.log.error('Printed once only, at the end.');
      return Promise.resolve({ backup: backup({ notes: ['Answered by a follower.'] }) });
    },
  };

  it('has results on stdout, and warnings and notes on stderr', async () => {
    const { out, err } = await run(['backup', 'prod'], { operations });
    assert.equal(
      out,
      `Backed up "prod": ${ID}, 36.4 kB, Raft index 3272, verified, encrypted: no\n` +
        '/vault/prod/prod-20261120T120000Z-eaya38.snap\n',
    );
    assert.equal(err, 'Warning: Mind this.\nNote: Answered by a follower.\n');
  });

  it('is only the ID with --quiet', async () => {
    const { out, err } = await run(['backup', 'prod', '--quiet'], { operations });
    assert.equal(out, `${ID}\n`);
    assert.equal(err, '');
  });

  it('includes the log with --verbose', async () => {
    const { err } = await run(['backup', 'prod', '--verbose'], { operations });
    assert.match(err, /^info: Told\.\nwarn: Mind this\.\nerror: Printed once/);
  });

  it('is one document on stdout and JSON lines on stderr with --json', async () => {
    const { out, err } = await run(['backup', 'prod', '--json'], { operations });
    const b = backup({ notes: ['Answered by a follower.'] });
    const { id, created } = b.manifest;
    const files = [{ id, path: b.path, state: 'intact' }];
    const added = { vault: '/vault', ids: [id], takenAt: created, purpose: 'manual', files };
    const sizes = { size: b.manifest.bytes, added: b.manifest.bytes };
    assert.deepEqual(JSON.parse(out), { backup: { ...b, ...added, ...sizes } });
    assert.equal(err, '{"type":"warning","message":"Mind this."}\n');
  });

  it('has progress and colours only on a terminal, and only if they are not turned off', async () => {
    const err = async (argv: string[], world: CliScenario = {}) =>
      (await run(['backup', 'prod', ...argv], { operations, ...world })).err;
    const terminal = { stderrIsTerminal: true };
    const bar = '\r\x1b[KBacking up  5 B\r\x1b[K';
    assert.ok((await err([], terminal)).startsWith(`${bar}\x1b[33mWarning:\x1b[0m Mind`));
    assert.ok(
      (await err([], { ...terminal, env: { NO_COLOR: '1' } })).startsWith(`${bar}Warning:`),
    );
    for (const text of [
      await err([]),
      await err(['--quiet'], terminal),
      await err(['--json'], terminal),
      await err([], { ...terminal, env: { TERM: 'dumb' } }),
    ]) {
      assert.ok(!text.includes('\x1b'), JSON.stringify(text));
    }
  });

  it('lists backups newest first', async () => {
    const backups = [
      backup(),
      backup({
        id: OTHER_ID,
        label: 'before-2.0',
        created: '2026-11-21T11:58:00.000Z',
        encryption: { kind: 'passphrase' },
        verification: { at: '2026-11-21T11:59:00.000Z', by: '0.1.0', result: 'damaged' },
      }),
    ];
    const { out } = await run(['list'], { backups });
    assert.equal(
      out,
      `ID                          CLUSTER  CREATED               AGE               SIZE  RAFT INDEX  MODE        ENCRYPTED   VERIFIED  LABEL
${OTHER_ID}  prod     2026-11-21 11:58:00Z  2 minutes ago  36.4 kB        3272  consistent  passphrase  DAMAGED   before-2.0
${ID}  prod     2026-11-20 12:00:00Z  1 day ago      36.4 kB        3272  consistent  no          ok
`,
    );
    assert.equal((await run(['list', '-q'], { backups })).out, `${OTHER_ID}\n${ID}\n`);
  });

  it('lists no Raft index if the backups have none, or a revision', async () => {
    const backups = [backup({ snapshot: {} }), backup({ id: OTHER_ID, snapshot: { index: 7 } })];
    const { out } = await run(['list'], { backups });
    assert.match(out, /SIZE +MODE .*\n.* kB +consistent/);
  });

  it('fits the list into a terminal of 80 columns', async () => {
    const label = 'before the change of the database, as agreed with the team';
    const backups = [
      backup({ label }),
      backup({ id: OTHER_ID, created: '2026-11-20T11:00:00.000Z' }),
    ];
    assert.equal(
      (await run(['list'], { backups, typed: '' })).out,
      `ID       CLUSTER  AGE           SIZE  VERIFIED  LABEL
…EAYA38  prod     1 day ago  36.4 kB  ok        before the change of the
                                                database, as agreed with the
                                                team
…YYYYYY  prod     1 day ago  36.4 kB  ok
`,
    );
  });

  it('lists the backups of a cluster that is no longer configured, but refuses an unknown name', async () => {
    const backups = [backup({ cluster: 'gone' })];
    assert.equal((await run(['list', 'gone'], { backups })).code, 0);
    assert.equal((await run(['list', 'never'], { backups })).code, 2);
    const empty = await run(['list', 'prod'], { backups });
    assert.deepEqual([empty.code, empty.out, empty.err], [0, '', 'No backups.\n']);
  });

  it('prints an error in JSON without the members that are for the editor', async () => {
    const status = () => Promise.reject(coreErrors.needsKey({ message: 'No key.', brief: 'Key' }));
    const { out } = await run(['status', '--json'], { operations: { status } });
    assert.match(out, /"code": "core.needsKey"/);
    assert.doesNotMatch(out, /"(fix|brief)"/);
  });

  it('shows responding, failing and timed-out clusters in one list', async () => {
    const clusters = ['up', 'down', 'slow'].map((name) => cluster({ name }));
    const { code, out } = await run(['status', '--timeout', '1'], {
      config: { clusters },
      backups: [backup({ cluster: 'up' })],
      operations: {
        status: ({ cluster: { connected } }) => {
          if (connected.name === 'slow') return new Promise(() => undefined);
          if (connected.name === 'down') {
            return Promise.reject(backupFolderErrors.ioFailed({ message: 'Gone.' }));
          }
          return Promise.resolve({
            health: 'degraded',
            version: '1.20.1',
            leader: '10.0.0.1:8300',
            servers: [],
            quorum: { needed: 2, alive: 2, total: 3 },
            warnings: ['Not verified.'],
          });
        },
      },
    });
    assert.equal(code, 4);
    assert.match(out, /^up +Restorable .* DEGRADED \(2\/3 voters\)$/m);
    for (const name of ['down', 'slow'])
      assert.match(out, new RegExp(`^${name} +Not restorable .* unreachable$`, 'm'));
    assert.match(out, /^down: Gone\.[^]*^slow: Cluster "slow" /m);
  });

  it('changes and removes a label', async () => {
    const backups = [backup({ label: 'old' })];
    const named = await run(['manage', 'label', ID, 'new-one'], { backups });
    assert.equal((paramsOfCall(named, 'update') as { label?: string }).label, 'new-one');
    const none = await run(['manage', 'label', ID, ''], { backups });
    assert.ok(!('label' in (paramsOfCall(none, 'update') as object)));
    assert.equal((await run(['manage', 'label', ID, 'a\nb'], { backups })).code, 2);
  });
});
