import assert from 'node:assert/strict';
import type { Check } from '../../../../../src/cli/doctor/check';
import { checkBackups, checkVerdict } from '../../../../../src/cli/doctor/checkBackups';
import type { JudgedBackups } from '../../../../../src/cli/lookup/clusterVerdict';
import { backupsOf } from '../../../../../src/core/backups/backup';
import type { BackupFile } from '../../../../../src/core/model/model';
import type { VerdictReason } from '../../../../../src/core/verdict/verdict';
import { REASON_CODES } from '../../../../support/reference/reasons';
import { backup, cluster, ID, NOW, OTHER_ID, run } from '../../mocks';

describe('status --deep, on the reasons of the verdict', () => {
  function atRisk(codes: VerdictReason['code'][], file: BackupFile = backup()): JudgedBackups {
    const backups = backupsOf([file]);
    const reasons = codes.map((code) => ({
      code,
      label: code,
      text: `<${code}>`,
      next: 'Act.',
      fixes: [],
    }));
    return {
      list: { backups, vanished: [], unknown: [] },
      verdict: { state: 'atRisk', backup: backups[0] ?? assert.fail(), reasons },
    };
  }

  it('leaves none out', () => {
    const { state, message, verdict } = checkVerdict(atRisk(REASON_CODES), NOW);
    assert.equal(state, 'warning');
    assert.deepEqual(
      verdict?.reasons.map(({ code }) => code),
      REASON_CODES,
    );
    assert.deepEqual(
      REASON_CODES.filter((code) => !message.includes(`<${code}>`)),
      [],
    );
  });

  it('fails for those that break the policy, and for missing data only without a complete backup', () => {
    const failing = (file: BackupFile) =>
      REASON_CODES.filter(
        (code) => checkBackups(cluster(), atRisk([code], file), NOW).state === 'bad',
      ).sort();
    const always = [
      'clusterReplaced',
      'emptied',
      'onlyCopy',
      'otherCluster',
      'overdue',
      'platformOverdue',
      'stopped',
      'unfinishedRestore',
      'unmounted',
    ];
    assert.deepEqual(failing(backup()), always);
    assert.deepEqual(
      failing(backup({ incomplete: ['volume/data'] })),
      [...always, 'halfRestored', 'incomplete', 'partial'].sort(),
    );
  });

  it('has a reason that only the running cluster reports, as status does', async () => {
    const status = () =>
      Promise.resolve({ health: 'healthy' as const, servers: [], warnings: [], stopped: ['db'] });
    const { out } = await run(['status', '--deep', '--json'], {
      backups: [backup()],
      operations: { status },
    });
    const { checks } = JSON.parse(out) as { checks: Check[] };
    const found = checks.find(({ what }) => what === 'verdict');
    assert.equal(found?.state, 'warning');
    assert.deepEqual(
      found.verdict?.reasons.map(({ code }) => code),
      ['stopped'],
    );
  });
});

describe('status --deep, on the newest backup', () => {
  it('names what was read live, and counts the backup as complete', async () => {
    const old = backup({
      id: OTHER_ID,
      created: '2026-01-01T00:00:00.000Z',
      readLive: ['volume/old'],
    });
    const newest = backup({ created: '2026-01-02T00:00:00.000Z', readLive: ['volume/node1/data'] });
    const { out } = await run(['status', '--deep'], { backups: [old, newest] });
    const [line = ''] = out.split('\n').filter((one) => one.includes('prod, backups'));
    assert.match(line, /Read while containers were running.*: volume\/node1\/data\.$/);
    assert.doesNotMatch(line, /^BAD/);
  });
});

describe('status --deep, on whether a cluster could be restored today', () => {
  const now = '2026-01-02T00:00:00.000Z';
  const damaged = { at: now, by: '1', result: 'damaged' as const };
  const lineOf = (out: string, what: string) =>
    out.split('\n').find((one) => one.includes(`prod, ${what}`)) ?? '';

  it('reports that no backup is complete and intact', async () => {
    const part = backup({
      id: OTHER_ID,
      created: now,
      scope: { only: [{ kind: 'service', name: 'web' }] },
    });
    const { out, code } = await run(['status', '--deep'], {
      backups: [backup({ verification: damaged }), part],
    });
    assert.match(lineOf(out, 'backups'), /^BAD .*None .*\b2 backups .*complete and intact/);
    assert.equal(code, 1);
  });

  it('exits as status does, unless a check has failed', async () => {
    const good = backup({ id: OTHER_ID, created: '2026-01-01T00:00:00.000Z' });
    const status = () => Promise.resolve({ health: 'healthy' as const, servers: [], warnings: [] });
    const atRisk = [backup({ created: now, verification: damaged }), good];
    for (const [backups, expected] of [
      [[good], 0],
      [atRisk, 4],
    ] as const) {
      for (const command of [['status'], ['status', '--deep']]) {
        const { code, out } = await run(command, { backups: [...backups], operations: { status } });
        assert.equal(code, expected, out);
      }
    }
  });

  it('names a newer damaged backup, and the same backup as "status" and "manage sheet"', async () => {
    const good = backup({ id: OTHER_ID, created: '2026-01-01T00:00:00.000Z' });
    const world = { backups: [backup({ created: now, verification: damaged }), good] };
    const { out } = await run(['status', '--deep'], world);
    const headline = `At risk, but restorable from backup ${OTHER_ID}`;
    assert.match(lineOf(out, 'verdict'), new RegExp(`^WARN .*${headline}.*${ID} .* is damaged`));
    assert.match(out, new RegExp(`^WARN .*backups: 1 backup is damaged: ${ID}`, 'm'));
    assert.ok(lineOf(out, 'restore').includes(OTHER_ID), out);
    assert.ok((await run(['manage', 'sheet'], world)).out.includes(headline));
    const table = await run(['status', '--offline'], world);
    assert.match(table.out, new RegExp(`^prod +At risk +${OTHER_ID}`, 'm'));
  });

  it('fails for a configuration without clusters', async () => {
    const { out, code } = await run(['status', '--deep'], { config: { clusters: [] } });
    assert.match(out, /^BAD .*has 0 clusters/);
    assert.equal(code, 1);
  });

  it('reports a passphrase that opens no backup', async () => {
    const { out } = await run(['status', '--deep'], {
      config: { clusters: [cluster({ encryption: { passphrase: { secret: 'pw' } } })] },
      env: { CLUSTER_BACKUP_SECRET_PW: 'mistyped' },
      backups: [backup()],
      operations: {
        tryPassphrases: () =>
          Promise.resolve([{ id: ID, file: 'a.gpg', created: now, opens: 'neither' }]),
      },
    });
    assert.match(lineOf(out, 'encryption'), /^BAD .*does not open the newest encrypted backup/);
  });

  it('warns in the verdict if its backup does not open without the passphrase', async () => {
    const { out, code } = await run(['status', '--deep', '--json'], {
      config: { clusters: [cluster({ encryption: { passphrase: { secret: 'pw' } } })] },
      backups: [backup({ encryption: { kind: 'passphrase' } })],
    });
    const { checks } = JSON.parse(out) as { checks: Check[] };
    const checkOf = (subject: Check['what']) =>
      checks.find(({ what }) => what === subject) ?? assert.fail(subject);
    assert.equal(code, 1);
    assert.equal(checkOf('restore').state, 'bad');
    assert.equal(checkOf('verdict').verdict?.state, 'restorable');
    assert.equal(checkOf('verdict').state, 'warning', out);
    assert.equal(checkOf('verdict').next, checkOf('restore').next ?? assert.fail(out));
  });

  it('says how long the last rehearsal took, or why it failed', async () => {
    const drill = { at: now, by: '1', result: 'ok' as const, seconds: 12 };
    const done = await run(['status', '--deep'], { backups: [backup({ drill })] });
    assert.match(lineOf(done.out, 'rehearsal'), /^ok .*succeeded .* and took 12 s/);
    const broken = { ...drill, result: 'damaged' as const, message: 'A key is missing.' };
    const failed = await run(['status', '--deep'], { backups: [backup({ drill: broken })] });
    assert.match(lineOf(failed.out, 'rehearsal'), /^BAD .*failed .*A key is missing/);
  });
});

describe('status --deep, on the cluster', () => {
  const status = (health: 'healthy' | 'noLeader') => () =>
    Promise.resolve({ health, servers: [], warnings: [] });

  it('suggests repair if there is no leader', async () => {
    const config = { clusters: [cluster({ system: 'parted' })] };
    const { out } = await run(['status', '--deep'], {
      config,
      operations: { status: status('noLeader') },
    });
    assert.match(out, /^BAD .*connection.*\n.*"cluster-backup repair prod"/m);
  });

  it('reports a platform without backups', async () => {
    const config = { clusters: [cluster({ system: 'platform' })] };
    const operations = {
      status: status('healthy'),
      listHosted: () => Promise.resolve({ backups: [], warnings: [] }),
    };
    assert.match(
      (await run(['status', '--deep'], { config, operations })).out,
      /^BAD .*verdict: Not restorable/m,
    );
  });
});
