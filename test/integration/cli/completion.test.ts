import assert from 'node:assert/strict';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sharedConsul } from '../../programs/consul/shared';
import type { RunningConsul } from '../../programs/consul/server';
import { ensureDebianPackage } from '../../programs/debian';
import { temporaryFolder } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { pickScenarios } from '../../support/crash/points';
import { requireUnixFeature } from '../../support/platform';
import { outputSchemas } from './support/outputSchemas';
import { CliWorkspace } from './support/cliWorkspace';

const TAB = '\t';
const TO_THE_BEGINNING = '\x01';

/** How to start each shell without the user's settings, and how to load the completion. */
const SHELLS = {
  bash: {
    start: 'bash --norc --noprofile -i',
    setup: 'source <(cluster-backup manage completion bash)',
  },
  zsh: {
    start: 'zsh -f -i',
    setup:
      'bindkey -e; autoload -U compinit; compinit -u -D; source <(cluster-backup manage completion zsh)',
  },
  'zsh, from its folder of functions': {
    start: 'zsh -f -i',
    setup:
      'bindkey -e; cluster-backup manage completion zsh > bin/_cluster-backup; fpath+=$PWD/bin; autoload -U compinit; compinit -u -D',
  },
} as const;

describe('Completion by the shells themselves', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let env: Record<string, string>;
  /** The text typed before Tab, and the expected completion. */
  let cases: [typed: string, word: string][];

  before(async () => {
    requireUnixFeature('bash, zsh and fish');
    for (const shell of ['zsh', 'fish']) await ensureDebianPackage(shell, shell, noLog);
    consul = await sharedConsul();
    folder = await temporaryFolder('completion');
    const at = new CliWorkspace(folder.path);
    await at.configure({
      prod: { system: 'consul', address: consul.address },
      test: { system: 'consul', address: consul.address },
    });
    const { backup } = outputSchemas.create.parse(await at.json(['backup', 'test']));
    const bin = join(folder.path, 'bin');
    await mkdir(bin);
    const program = join(bin, 'cluster-backup');
    await writeFile(program, `#!/bin/sh\nexec "${process.execPath}" "${at.script}" "$@"\n`);
    await chmod(program, 0o755);
    await writeFile(join(folder.path, 'found-on-disk.snap'), '');
    const own = at.environment() as Record<string, string>;
    env = { ...own, PATH: `${bin}:${own['PATH'] ?? ''}`, HOME: folder.path, TERM: 'dumb' };
    cases = [
      ['hist', 'history'],
      ['manage do', 'download'],
      ['backup p', 'prod'],
      ['backup --label nightly t', 'test'],
      ['restore x --to p', 'prod'],
      ['restore x --onl', '--only'],
      ['restore x --conflict sk', 'skip'],
      ['manage completion f', 'fish'],
      ['show 0', backup.manifest.id],
      ['show found', 'found-on-disk.snap'],
    ];
  });
  after(() => folder.remove());

  for (const [name, { start, setup }] of Object.entries(SHELLS)) {
    it(name, async () => {
      // Both ways to load zsh's completion use the same script.
      const tried = name.startsWith('zsh,') ? pickScenarios(cases) : cases;
      // Puts `echo` before the line, so that the shell prints the completed text.
      const lines = tried.map(
        ([typed]) => `cluster-backup ${typed}${TAB}${TO_THE_BEGINNING}echo '=>' \n`,
      );
      const keys = [`PS1=; ${setup}\n`, ...lines, 'exit 0\n'].join('');
      const said = await run('script', ['-qec', start, '/dev/null'], {
        cwd: folder.path,
        env,
        input: keys,
      });
      const found = [...said.matchAll(/^=> cluster-backup (.*?)\s*$/gm)].map(([, line]) => line);
      assert.deepEqual(
        found,
        tried.map(([typed, word]) => typed.replace(/\S+$/, word)),
      );
    });
  }

  it('fish', async () => {
    const asked = cases.map(([typed]) => `complete -C 'cluster-backup ${typed}'; echo =`);
    const script = ['cluster-backup manage completion fish | source', ...asked].join('\n');
    const said = await run('fish', ['--no-config', '-c', script], { cwd: folder.path, env });
    assert.deepEqual(
      said.split('\n=\n').slice(0, -1),
      cases.map(([, word]) => word),
    );
  });
});
