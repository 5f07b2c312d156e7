import assert from 'node:assert/strict';
import { plainEnvironment, run } from '../../programs/processes';

/** Runs a script that calls npm, and fails if it prints a warning or more than a few lines. */
export async function runNpmQuietly(script: string, cwd: string): Promise<void> {
  const env = {
    ...plainEnvironment(),
    // A server has no compiler, and none is needed.
    CC: 'false',
    CXX: 'false',
    npm_config_loglevel: 'notice',
    npm_config_update_notifier: 'false',
  };
  const output = await run('sh', ['-ec', `exec 2>&1; ${script}`], { cwd, env });
  assert.doesNotMatch(output, /npm (warn|notice)/);
  assert.ok(output.split('\n').filter(Boolean).length <= 6, output);
}
