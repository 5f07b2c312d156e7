import assert from 'node:assert/strict';
import type { Command } from 'commander';
import { backupArgumentCount } from '../../src/cli/options/atOption';
import { createProgram } from '../../src/cli/program';

/** The arguments that are not backups. Any other has to be a `BackupArgument`. */
const OTHER_ARGUMENTS =
  /^(dump|cluster|name|paths?|text|label|target|shell|words|job|field|variables)$/;

const allBelow = (parent: Command): Command[] =>
  parent.commands.flatMap((command) => [command, ...allBelow(command)]);

describe('the --at option', () => {
  let commands: Command[];

  before(async () => {
    const hooks = { cli: () => assert.fail(), writeOut: () => 0, writeErr: () => 0 };
    commands = allBelow(await createProgram(hooks));
  });

  it('is an option of every command that takes a backup', () => {
    for (const command of commands) {
      const names = command.registeredArguments.map((one) => one.name());
      const isBackup = (name: string) => !OTHER_ARGUMENTS.test(name);
      const count = names.filter(isBackup).length;
      const hasOption = command.options.some(({ flags }) => flags === '--at <time>');
      const isList = command.name() === 'list';
      assert.equal(hasOption, count > 0 || isList, command.name());
      assert.equal(Math.min(backupArgumentCount(command), names.length), count, command.name());
      const leading = names.slice(0, count);
      assert.ok(leading.every(isBackup), `The backups of ${command.name()} come first.`);
    }
  });

  it('has another meaning only in preview', () => {
    const others = commands.flatMap((command) =>
      command.options
        .filter(({ long, flags }) => long === '--at' && flags !== '--at <time>')
        .map(({ flags }) => `${command.name()} ${flags}`),
    );
    assert.deepEqual([...new Set(others)], ['preview --at <date>']);
  });
});
