import assert from 'node:assert/strict';
import markdownIt from 'markdown-it';
import type { BackupFile } from '../../../../src/core/model';
import { downloadSteps } from '../../../../src/core/recovery/downloadSteps';
import { recoverySheet, recoverySheetCluster } from '../../../../src/core/recovery/recoverySheet';
import { parseConfig } from '../../../../src/core/config/parse';
import { systemById, systems } from '../../../../src/systems/registry';

describe('The recovery sheet', () => {
  const backup = (file: string, more: Partial<BackupFile['manifest']> = {}) =>
    ({
      state: 'present',
      manifest: {
        id: '01K00000000000000000ABC123',
        file,
        created: '2026-12-20T09:00:00.000Z',
        origin: { kind: 'manual' },
        encryption: { kind: 'none' },
        ...more,
      },
    }) as BackupFile;

  it('has commands that find the newest backup, or name the file if names do not sort by time', () => {
    const place = { name: 'prod', backupFolder: "/it's", encryption: 'none' as const };
    const copies = ['rclone:box:theirs', '/mnt/usb'];
    const commands = (newest: BackupFile, ...others: BackupFile[]) => {
      const backups = [...others, newest];
      const known = { newest, backups, remotes: new Map(), ending: '.snap' };
      return downloadSteps({ ...place, copies }, known).map((step) => step.commands);
    };
    const usual = commands(
      backup('prod-20261220T090000Z-abc123.snap'),
      backup('prod-20261221T090000Z-abc124.safety.snap'),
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
    const part = backup('prod-20261221T090000Z-abc124.snap');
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
    const known = { newest: undefined, backups: [], remotes, ending: '.snap' };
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
    const text = JSON.stringify({ clusters: { prod: { system: 'consul', encryption: 'none' } } });
    const [config] = parseConfig(text, '/c.jsonc', { systems, defaultBackupFolder: '/v' }).clusters;
    assert.ok(config);
    const sheet = (backups: BackupFile[] | string) => {
      const facts = { backups, remotes: new Map(), env: {} };
      return recoverySheet([recoverySheetCluster(config, systemById('consul'), facts)], new Date());
    };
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
    assert.match(sheet('Not mounted.'), /Last rehearsal: not known/);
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
      [{ ...of, newest, copies: [], steps, encryption: 'none' }],
      new Date(),
    );
    assert.match(
      sheet,
      /^- Consistency: Read while containers were running.*`volume\/node1\/data`\.$/m,
    );
  });
});
