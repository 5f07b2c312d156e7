import assert from 'node:assert/strict';
import markdownIt from 'markdown-it';
import { backupsOf, type Backup } from '../../../../src/core/backups/backup';
import type { BackupList } from '../../../../src/core/backups/backupList';
import { verdictOf } from '../../../../src/core/backups/verdict';
import { toErrorInfo } from '../../../../src/core/errors';
import type { BackupFile } from '../../../../src/core/model';
import { downloadSteps } from '../../../../src/core/recovery/downloadSteps';
import { recoverySheet, recoverySheetCluster } from '../../../../src/core/recovery/recoverySheet';
import { parseConfig } from '../../../../src/core/config/parse';
import { systemById, systems } from '../../../../src/systems/registry';
import { listOf } from '../../../support/backupList';
import { backup as mockBackup } from '../../cli/mocks';

describe('The recovery sheet', () => {
  const NOW = new Date('2026-12-23T00:00:00Z');
  const backup = (file: string, more: Partial<BackupFile['manifest']> = {}) =>
    mockBackup({
      id: `01K00000000000000000${/abc12\d/.exec(file)?.[0].toUpperCase() ?? 'ABC123'}`,
      file,
      created: `2026-12-${/202612(\d\d)/.exec(file)?.[1] ?? '20'}T09:00:00.000Z`,
      ...more,
    });
  const damaged = { verification: { at: NOW.toISOString(), by: '1', result: 'damaged' as const } };
  const sheetCluster = (files: BackupFile[], unknown: BackupList['unknown'] = []) => {
    const copies = ['rclone:box:theirs', '/mnt/usb'];
    const text = JSON.stringify({
      clusters: { prod: { system: 'consul', encryption: 'none', copies } },
    });
    const [config] = parseConfig(text, '/c.jsonc', {
      systems,
      defaultBackupFolder: "/it's",
    }).clusters;
    assert.ok(config);
    const list = { ...listOf<Backup>(backupsOf(files)), unknown };
    const verdict = verdictOf(list, { name: 'prod', key: '' }, NOW);
    const facts = { list, verdict, now: NOW, remotes: new Map(), env: {} };
    return recoverySheetCluster(config, systemById('consul'), facts);
  };
  const commands = (...files: BackupFile[]) =>
    sheetCluster(files).steps.map((step) => step.commands);

  it('starts with the location that has the only intact file of the verdict’s backup', () => {
    const [older, newer] = [
      'prod-20261220T090000Z-abc123.snap',
      'prod-20261221T090000Z-abc124.snap',
    ];
    const { steps, verdict } = sheetCluster([
      backup(older),
      backup(newer, damaged),
      { ...backup(newer), location: '/mnt/usb' },
    ]);
    assert.match(verdict?.backupId ?? '', /ABC124$/);
    assert.match(steps[1]?.title ?? '', /^Get .* from `\/mnt\/usb`$/);
    assert.doesNotMatch(steps[1]?.commands ?? '', /grep -v/);
    assert.match(steps[2]?.title ?? '', /it's`, which did not have the backup/);
    assert.ok(steps[2]?.commands.includes(`grep -vxF -e ${newer}`));
  });

  it('decrypts only what is encrypted, if a copy is from before the encryption', () => {
    const plain = backup('prod-20261220T090000Z-abc123.snap');
    const encrypted = backup('prod-20261220T090000Z-abc124.snap.gpg', {
      previousIds: [plain.manifest.id],
      encryption: { kind: 'passphrase' },
    });
    const [, folder, , usb, decrypt] = commands(encrypted, { ...plain, location: '/mnt/usb' });
    assert.match(folder ?? '', / backup\.gpg$/);
    assert.match(usb ?? '', / backup\.plain$/);
    assert.match(decrypt ?? '', /^test -e backup\.plain \|\| gpg /);
  });

  it('has commands that find the newest backup, or name the file if names do not sort by time', () => {
    const usual = commands(
      backup('prod-20261220T090000Z-abc123.snap'),
      backup('prod-20261221T090000Z-abc124.safety.snap', { origin: { kind: 'safety' } }),
    );
    assert.equal(
      usual[1],
      `from='/it'\\''s/prod'
names=$(ls "$from" | grep -E -- '-[0-9a-z]{6}\\.snap(\\.gpg)?$' | sort)
echo "\${names:?no complete backup here, try another location}"
name=$(echo "$names" | tail -n 1) && echo "Using $name"
cp "$from/$name" backup.plain`,
    );
    assert.match(usual[2] ?? '', /^from=box:theirs\/prod\nnames=\$\(rclone lsf "\$from"/);
    const named = commands(backup('gift.snap'));
    assert.match(named[1] ?? '', /^name=gift\.snap$/m);
    assert.match(named[3] ?? '', /^from=\/mnt\/usb\/prod\nname=abc123-gift\.snap$/m);
    // A partial backup from an earlier version, whose file names did not show that.
    const part = backup('prod-20261221T090000Z-abc124.snap', {
      scope: { only: [{ kind: 'key', name: 'a' }] },
    });
    assert.match(
      commands(backup('prod-20261220T090000Z-abc123.snap'), part)[1] ?? '',
      / \| grep -vxF -e prod-20261221T090000Z-abc124\.snap \| sort\)$/m,
    );
  });

  it('defines rclone remotes with those they refer to, and asks for their secrets', () => {
    const remotes = new Map([
      ['safe', { type: 'crypt', remote: 'nas:safe', password: '' }],
      ['nas', { type: 'sftp', host: 'nas.example.com' }],
    ]);
    const place = {
      name: 'prod',
      backupFolder: '/v',
      encryption: 'none' as const,
      copies: ['rclone:safe:'],
    };
    const known = { filesAt: () => ({ names: [], lacksBackup: false }), remotes, ending: '.snap' };
    assert.deepEqual(downloadSteps(place, known)[2]?.commands.split('\n').slice(0, 4), [
      'rclone config create nas sftp host nas.example.com >/dev/null',
      "read -rsp 'password of safe: ' password",
      'rclone config create safe crypt remote nas:safe password "$password" >/dev/null',
      'from=safe:prod',
    ]);
  });

  it('shows passphrases, names and addresses unchanged, also in rendered Markdown', () => {
    const odd = 'blue*fish*swim_ <at>  noon &amp; \\#7 ``` ';
    const of = { name: 'prod', system: 'Consul', address: odd, backupFolder: `/${odd}`, steps: [] };
    const encryption = { passphrase: { env: 'PP' } };
    const sheet = recoverySheet(
      [{ ...of, copies: [odd], encryption, passphrase: odd }],
      new Date(),
    );
    const tokens = markdownIt().parse(sheet, {});
    const code = tokens
      .flatMap((one) => [one, ...(one.children ?? [])])
      .filter(({ type }) => ['fence', 'code_inline'].includes(type));
    assert.deepEqual(
      code.map(({ content }) => content),
      [odd, `/${odd}/prod`, odd, `${odd}\n`],
    );
  });

  it('shows the newest rehearsal, also one that failed or used an older backup', () => {
    const sheet = (...args: Parameters<typeof sheetCluster>) =>
      recoverySheet([sheetCluster(...args)], NOW);
    const system = { kind: 'consul' };
    const rehearsed = (day: number, result: 'ok' | 'damaged') =>
      backup('a.snap', {
        system,
        drill: { at: `2026-12-${day}T10:00:00.000Z`, by: 'test', result, seconds: 4.2 },
      });
    const backups = [backup('b.snap', { system }), rehearsed(21, 'ok')];
    assert.match(sheet(backups), /Last rehearsal: succeeded on 2026-12-21 10:00 UTC, took 5 s/);
    assert.match(sheet([...backups, rehearsed(22, 'damaged')]), /failed\*\* on 2026-12-22/);
    assert.match(sheet([]), /Last rehearsal: none/);
    const error = toErrorInfo(new Error('Not mounted.'));
    assert.match(
      sheet([], [{ what: 'backupFolder', where: '/v', error }]),
      /Last rehearsal: not known/,
    );
  });

  it('names what the newest backup has read live', () => {
    const newest = backup('a.swarm.tar', { readLive: ['volume/node1/data'] });
    const of = {
      name: 'prod',
      system: 'Docker Swarm',
      address: 'unix:///x',
      backupFolder: '/vault',
    };
    const steps = [{ title: 'Unpack it', commands: 'tar -xf backup.plain' }];
    const sheet = recoverySheet(
      [
        {
          ...of,
          newest,
          verdict: { state: 'restorable', backupId: 'B', reasons: [] },
          copies: [],
          steps,
          encryption: 'none',
        },
      ],
      new Date(),
    );
    assert.match(
      sheet,
      /^- Consistency: Read while containers were running.*`volume\/node1\/data`\.$/m,
    );
  });
});
