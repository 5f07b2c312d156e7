import assert from 'node:assert/strict';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { resolveConfigPath } from '../../../../src/core/config/parse';
import { expandHome, homeFolder } from '../../../../src/core/util/home';

describe('the home folder', () => {
  const { HOME } = process.env;
  afterEach(() => {
    if (HOME === undefined) delete process.env.HOME;
    else process.env.HOME = HOME;
  });

  if (process.platform !== 'win32') {
    it('is never the current working folder', () => {
      for (const home of ['', '.', 'here']) {
        process.env.HOME = home;
        assert.equal(homeFolder(), userInfo().homedir, JSON.stringify(home));
        assert.equal(resolveConfigPath('/etc/c.jsonc', '~/b'), join(userInfo().homedir, 'b'));
      }
      process.env.HOME = '/srv/operator';
      assert.equal(homeFolder(), '/srv/operator');
    });
  }

  it('is what "~" stands for, at the start of a path only', () => {
    assert.equal(expandHome('~', '/home/o'), join('/home/o'));
    assert.equal(expandHome(String.raw`~\a\b`, '/home/o'), join('/home/o', 'a', 'b'));
    for (const path of ['~other/a', 'a/~/b', '/a', './~']) {
      assert.equal(expandHome(path, '/home/o'), path);
    }
  });
});
