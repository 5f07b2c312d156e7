import assert from 'node:assert/strict';
import { toErrorInfo } from '../../../../src/core/errors';
import { backupFolderErrors } from '../../../../src/host/fs/errors';
import { backup, cluster, run } from '../mocks';

describe('backups that can’t be read', () => {
  const file = 'prod-20261119T120000Z-7f3k2a.snap';
  const path = `/vault/prod/${file}.manifest.json`;
  const message = `Reading the manifest failed at ${path}: permission was denied (EACCES).`;
  const problems = [{ path, error: toErrorInfo(backupFolderErrors.notReadable({ message })) }];

  it('are listed with the reason in --json', async () => {
    const { code, out } = await run(['list', '--json'], { backups: [backup()], problems });
    assert.equal(code, 4);
    const { backups, unreadable } = JSON.parse(out) as Record<string, unknown[]>;
    assert.equal(backups?.length, 1);
    const { category, next } = problems[0]?.error ?? {};
    assert.deepEqual(unreadable, [
      { path, error: { code: 'vault.notReadable', category, message, next } },
    ]);
  });

  it('are not mistaken for an empty backup folder', async () => {
    for (const command of ['list', 'status --deep']) {
      const { code, out, err } = await run(command.split(' '), { problems });
      assert.equal(code, 1, out + err);
      assert.match(out + err, /permission was denied/);
      assert.doesNotMatch(out + err, /no backups\b/i);
    }
  });

  it('are reported with the reason when they are named, not as unknown', async () => {
    const world = { backups: [backup()], problems, config: { clusters: [cluster()] } };
    for (const name of ['7f3k2a', file]) {
      const { code, err } = await run(['show', name], world);
      assert.equal(code, 1);
      assert.match(err, /permission was denied/);
    }
    assert.match((await run(['show', 'abcdef'], world)).err, /There is no backup "abcdef"/);
  });

  it('are told apart from copies that are intact or missing', async () => {
    const made = '2026-11-20T12:00:00.000Z';
    const unreadable = { at: made, code: 'copies.denied', message: 'Access Denied.' };
    const copies = [
      { at: 's3://a', made, verified: 'checksum' as const },
      { at: 's3://b', made, unreadable },
      { at: 's3://c', made },
    ];
    const { out } = await run(['show', 'eaya38'], { backups: [backup({ copies })] });
    assert.match(out, /s3:\/\/a; made .*, verified while copying, by checksum/);
    assert.match(out, /s3:\/\/b; made .*, NOT READABLE since .*: Access Denied\./);
    assert.match(out, /s3:\/\/c; made .*, never verified/);
  });
});
