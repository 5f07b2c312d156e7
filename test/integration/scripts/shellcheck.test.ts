import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../programs/folders';
import { ensureShellCheck } from '../../programs/tools/shellcheck';

describe('the shell scripts', function () {
  this.timeout(600_000);
  let files: string[];

  before(() => {
    const options = { cwd: repositoryRoot, encoding: 'utf8' } as const;
    files = execFileSync('git', ['ls-files', '-z', '*.sh'], options).split('\0').filter(Boolean);
    assert.ok(
      files.some((file) => file.startsWith('src/')),
      'git lists no script in src',
    );
  });

  it('pass ShellCheck', async () => {
    const { status, stdout, stderr } = spawnSync(
      await ensureShellCheck(),
      ['--format=gcc', '.ci/run', ...files],
      { cwd: repositoryRoot, encoding: 'utf8' },
    );
    assert.equal(status, 0, `ShellCheck reports:\n${stdout}${stderr}`);
  });

  it('in src are checked as POSIX sh, and begin with a comment that turns off no check', () => {
    const others = files.filter((file) => {
      const text = readFileSync(join(repositoryRoot, file), 'utf8');
      const [beforeCode = ''] = /^(#.*\n|\n)*/.exec(text) ?? [];
      // Before the first command, a directive applies to the whole file.
      const isRight = beforeCode.startsWith('#!/bin/sh\n# ') && !beforeCode.includes('shellcheck');
      return file.startsWith('src/') && !isRight;
    });
    assert.deepEqual(others, []);
  });
});
