import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { isClusterBackupError } from '../../../../../src/core/errors';
import { parseLocationOption } from '../../../../../src/cli/options/optionValues';

describe('the address for --to and --at', () => {
  const cwd = resolve('/work');
  const read = (text: string) => parseLocationOption({ terminal: { cwd } }, text);

  it('becomes an absolute path if it is a folder, and is otherwise unchanged', () => {
    assert.equal(read('usb/100%'), join(cwd, 'usb', '100%'));
    assert.equal(read('./$HOME'), join(cwd, '$HOME'));
    // No shell expands the tilde in "--to=~/copies".
    assert.equal(read('~/copies'), join(homedir(), 'copies'));
    for (const text of ['s3://box/a%20b?region=eu', 'rclone:nas:a']) assert.equal(read(text), text);
  });

  it('is refused with the correct spelling if it is unclear, and never shows a password', () => {
    const refused = (text: string) => {
      try {
        return read(text);
      } catch (error) {
        assert.ok(isClusterBackupError(error) && error.code === 'cli.usage');
        return `${error.message} ${error.next}`;
      }
    };
    assert.match(refused('nas:consul'), /Write "rclone:nas:consul"/);
    assert.match(refused('~ops/copies'), /home folder of "ops"/);
    if (process.platform !== 'win32') assert.match(refused('D:\\copies'), /Windows path/);
    for (const text of [
      's3://KEY:hun/ter2@box',
      'sftp:ops:hun/ter2@nas:/a',
      'sftp://o:hunter2@nas',
    ]) {
      assert.doesNotMatch(refused(text), /ter2/);
    }
  });
});
