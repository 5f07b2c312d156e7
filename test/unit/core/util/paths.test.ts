import assert from 'node:assert/strict';
import {
  clusterOfFolder,
  isInside,
  canonicalPath,
  pathKey,
  samePath,
} from '../../../../src/core/util/paths';

describe('the comparison of paths', () => {
  const same: [NodeJS.Platform, string, string][] = [
    ['win32', 'c:\\Backups\\prod', 'C:\\backups\\PROD'],
    ['win32', 'C:/backups/prod/', 'C:\\backups\\prod'],
    ['win32', '\\\\?\\C:\\backups\\prod', 'C:\\backups\\prod'],
    ['win32', '\\\\?\\UNC\\nas\\share\\prod', '\\\\NAS\\Share\\prod'],
    ['win32', '//nas/share/prod', '\\\\nas\\share\\prod'],
    ['win32', 'C:\\backups\\prod. .', 'C:\\backups\\prod'],
    ['win32', 'C:\\backups\\x\\..\\prod', 'C:\\backups\\prod'],
    ['darwin', '/Users/eva/Backups', '/users/Eva/backups'],
    ['darwin', '/Users/eva/Sicherung für a\u0308', '/Users/eva/Sicherung für ä'],
    ['linux', '/srv/backups/', '/srv/x/../backups'],
  ];
  const others: [NodeJS.Platform, string, string][] = [
    ['win32', 'C:\\backups\\prod', 'D:\\backups\\prod'],
    ['win32', 'C:\\backups\\prod.1', 'C:\\backups\\prod'],
    ['win32', 'C:\\backups\\.prod', 'C:\\backups\\prod'],
    ['darwin', '/Volumes/a', '/Volumes/b'],
    ['linux', '/srv/Backups', '/srv/backups'],
    ['linux', '/srv/backups.', '/srv/backups'],
  ];

  it('follows the rules of the operating system', () => {
    for (const [system, one, other] of same) {
      assert.ok(samePath(one, other, system), `${one} is ${other} on ${system}`);
    }
    for (const [system, one, other] of others) {
      assert.ok(!samePath(one, other, system), `${one} is not ${other} on ${system}`);
    }
  });

  it('keeps the roots of drives and shares', () => {
    assert.equal(pathKey('C:\\', 'win32'), 'c:\\');
    assert.equal(pathKey('\\\\nas\\share\\', 'win32'), '\\\\nas\\share\\');
  });

  it('tells whether a path is inside a folder', () => {
    assert.ok(isInside('C:\\Backups', 'c:\\backups\\prod\\one.snap', 'win32'));
    assert.ok(isInside('C:\\', 'c:\\one.snap', 'win32'));
    assert.ok(isInside('/', '/one.snap', 'linux'));
    assert.ok(!isInside('/srv/back', '/srv/backups/one.snap', 'linux'));
    assert.ok(!isInside('/srv/backups', '/srv/backups', 'linux'));
  });

  it('finds the cluster of a folder whose name differs only in case', () => {
    const clusters = [{ name: 'test' }, { name: 'PROD' }];
    assert.equal(clusterOfFolder(clusters, 'Prod', 'darwin')?.name, 'PROD');
    assert.equal(clusterOfFolder(clusters, 'Prod', 'linux'), undefined);
    assert.equal(clusterOfFolder([...clusters, { name: 'Prod' }], 'Prod', 'win32')?.name, 'Prod');
  });

  it('keeps the first spelling of a folder', () => {
    assert.equal(canonicalPath('Q:\\Vault', 'win32'), 'Q:\\Vault');
    assert.equal(canonicalPath('q:\\vault\\', 'win32'), 'Q:\\Vault');
  });
});
