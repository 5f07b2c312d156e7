import assert from 'node:assert/strict';
import markdownIt from 'markdown-it';
import { backupsOf, type Backup } from '../../../../src/core/backups/backup';
import type { BackupList } from '../../../../src/core/backups/backupList';
import { verdictOf } from '../../../../src/core/verdict/verdict';
import { toErrorInfo } from '../../../../src/core/errors';
import type { BackupFile } from '../../../../src/core/model/model';
import { downloadSteps } from '../../../../src/core/recovery/downloadSteps';
import type { LocationAccess } from '../../../../src/core/recovery/locationAccess';
import {
  recoverySheet,
  recoverySheetCluster,
  stableSheetText,
} from '../../../../src/core/recovery/recoverySheet';
import { parseConfig } from '../../../../src/core/config/parse';
import { systemById, systems } from '../../../../src/systems/registry';
import { listOf } from '../../../support/backupList';
import { backup as mockBackup } from '../../cli/mocks';
import { needsText } from '../../../../src/core/recovery/sheetAdvice';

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
    const facts = { list, verdict, now: NOW, access: new Map(), env: {} };
    return recoverySheetCluster(config, systemById('consul'), facts);
  };
  const commands = (...files: BackupFile[]) =>
    sheetCluster(files).steps.map((step) => step.commands);

  const stepsFor = (location: string, access: LocationAccess) =>
    downloadSteps(
      {
        name: 'prod',
        backupFolder: '/v',
        encryption: { passphrase: { env: 'PP' } },
        copies: [location],
      },
      {
        filesAt: () => ({ names: [], lacksBackup: false }),
        access: new Map([[location, access]]),
        ending: '.snap',
      },
    );

  it('says if only exports are encrypted, which makes no printed page outdated', () => {
    const encrypted = { ...sheetCluster([]), encryption: { passphrase: { env: 'PP' } } };
    const onPlatform = { ...encrypted, encryptsOnlyExports: true };
    assert.doesNotMatch(recoverySheet([encrypted], NOW), /only the exports/);
    assert.match(recoverySheet([onPlatform], NOW), /only the exports/);
    assert.equal(stableSheetText(onPlatform), stableSheetText(encrypted));
  });

  it('names what a restore needs besides the backup, without its links or HTML', () => {
    const need = { code: 'a', title: 'The service <b>[x](y)', detail: 'Set `a<b`.' };
    const { steps } = sheetCluster([
      backup('prod-20261220T090000Z-abc123.snap', { needs: [need] }),
    ]);
    const line = needsText([{ name: 'prod', system: 'Consul', steps }])
      .split(/\n(?:- )?/)
      .find((text) => text.includes('service'));
    assert.equal(
      markdownIt({ html: true }).renderInline(line ?? ''),
      'For <code>prod</code>: The service &lt;b&gt;[x](y). Set <code>a&lt;b</code>.',
    );
  });

  it('starts with the location that has the only intact file of the verdict’s backup', () => {
    const older = 'prod-20261220T090000Z-abc123.snap';
    const newer = 'prod-20261221T090000Z-abc124.snap';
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
    assert.match(folder ?? '', / backup\.gpg$/m);
    assert.match(usb ?? '', / backup\.plain$/m);
    assert.match(decrypt ?? '', /^test -e backup\.plain \|\| gpg /);
  });

  it('has commands that find the newest backup, or name the file if names do not sort by time', () => {
    const usual = commands(
      backup('prod-20261220T090000Z-abc123.snap'),
      backup('prod-20261221T090000Z-abc124.safety.snap', { origin: { kind: 'safety' } }),
    );
    assert.deepEqual(
      usual[1]?.split('\n').filter((line) => /^(from|names?)=|^cp /.test(line)),
      [
        `from='/it'\\''s/prod'`,
        `names=$(sort <<<"$files" | grep -E -- '-[0-9a-z]{6}\\.snap(\\.gpg)?$'); echo "$names"`,
        'name=$(tail -n 1 <<<"$names")',
        'cp "$from/$name" backup.plain',
      ],
    );
    assert.match(usual[2] ?? '', /^from=box:theirs\/prod\nfiles=\$\(rclone lsf .*"\$from\/"/m);
    const named = commands(backup('gift.snap'));
    assert.match(named[1] ?? '', /^name=gift\.snap$/m);
    assert.match(named[3] ?? '', /^from=\/mnt\/usb\/prod\n.*\nname=abc123-gift\.snap$/m);
    // A partial backup from an earlier version, whose file names did not show that.
    const part = backup('prod-20261221T090000Z-abc124.snap', {
      scope: { only: [{ kind: 'key', name: 'a' }] },
    });
    assert.match(
      commands(backup('prod-20261220T090000Z-abc123.snap'), part)[1] ?? '',
      / \| grep -vxF -e prod-20261221T090000Z-abc124\.snap\); echo/,
    );
  });

  it('defines rclone remotes with those they refer to, and asks for their secrets', () => {
    const remotes = [
      { name: 'my-nas', settings: { type: 'sftp', host: 'nas.example.com', key_pem: '' } },
      { name: 'safe', settings: { type: 'crypt', remote: 'my-nas:safe', password: '' } },
    ];
    const [, , step] = stepsFor('rclone:safe:', { remotes });
    assert.deepEqual(step?.commands.split('\n').slice(1, 8), [
      "IFS= read -rsp 'key_pem of my_nas1: ' secret; echo",
      'export RCLONE_CONFIG_MY_NAS1_KEY_PEM=$secret',
      'rclone -q config create my_nas1 sftp host nas.example.com >/dev/null',
      "IFS= read -rsp 'password of safe: ' secret; echo",
      'export RCLONE_CONFIG_SAFE_PASSWORD=$(printf %s "$secret" | rclone obscure -)',
      'rclone -q config create safe crypt remote my_nas1:safe >/dev/null',
      'from=safe:prod',
    ]);
  });

  it('starts with all that the reader needs', () => {
    const bucket = stepsFor('s3://b?encryption=aws:kms&kms-key=one', {
      caFiles: ['/ca.pem'],
      proxy: 'proxy:3128',
    });
    const sftp = stepsFor('rclone:nas:', {
      remotes: [{ name: 'nas', settings: { type: 'sftp', key_file: '/id' } }],
    });
    const cluster = sheetCluster([]);
    const sheet = recoverySheet(
      [{ ...cluster, steps: [...bucket, ...sftp, ...cluster.steps] }],
      NOW,
    );
    const [, needs = ''] = sheet.split(/^## /m);
    for (const need of [
      /^What you need/,
      /^- gpg\.$/m,
      /^- consul\./m,
      /`prod`: the passphrase in the environment variable `PP`.*previous one/,
      /`s3:\/\/b`: an access key ID .* versions/,
      /the KMS key `one`/,
      /the CA certificate `\/ca\.pem`/,
      /the proxy `proxy:3128`/,
      /the `key_file` `\/id` of the sftp remote `nas`/,
      /all settings and passwords of the remote `box`/,
    ]) {
      assert.match(needs, need);
    }
    assert.equal(needs.match(/^- rclone /gm)?.length, 1);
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
      ['prod', odd, `/${odd}/prod`, odd, `${odd}\n`],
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
