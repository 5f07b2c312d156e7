import assert from 'node:assert/strict';
import type { Cli } from '../../../../src/cli/cli';
import { Connections } from '../../../../src/cli/servers/connections';
import { toErrorInfo } from '../../../../src/core/errors';
import type { UserFolders } from '../../../../src/host/environment/userFolders';
import { serverErrors } from '../../../../src/servers/errors';
import { startAgentStep, type Laptop } from '../../../../src/cli/terminal/laptop';
import { activityLogErrors } from '../../../../src/host/state/activityLines';
import { invokeAsServer } from '../../../../src/cli/terminal/programCall';
import { Output } from '../../../../src/cli/terminal/output';
import type { Terminal } from '../../../../src/cli/terminal/terminal';
import { commandPart, nextStep, type Advice } from '../../../../src/core/advice';

function printedStep(code: string, step: string | Advice): string {
  const terminal = { env: {}, isTerminal: {}, laptop: {} } as Terminal;
  const out = new Output(terminal, { json: false, quiet: false, verbose: false });
  return invokeAsServer('web1', () => out.nextStep({ code, ...nextStep(step) }));
}

describe('The advice of a server', () => {
  it('starts the schedules there, and not on the laptop', () => {
    const setup = '"cluster-backup --server web1 agent start"';
    assert.equal(
      invokeAsServer('web1', () => startAgentStep({} as Laptop)),
      `Run ${setup}.`,
    );
  });

  it('is to ask it alone if it may want a password, and not to recover it', () => {
    const cli = { interactive: true, terminal: { env: {} }, context: {} } as Cli;
    const server = { name: 'web1', address: 'ssh://deploy@web1' };
    const denied = serverErrors.denied({ message: 'Permission denied.', serverLoss: 'gone' });
    const adviceIf = (isAlone: boolean) => {
      const connections = new Connections(cli, {} as UserFolders);
      connections.to(server, isAlone);
      return toErrorInfo(connections.withAdvice(denied, server));
    };
    assert.match(adviceIf(false).next, /"--server web1"/);
    assert.deepEqual([adviceIf(false).serverLoss, adviceIf(true).serverLoss], [undefined, 'gone']);
  });

  it('says where to set a variable', () => {
    const { code, next } = activityLogErrors.notWritable({ message: '' });
    assert.match(printedStep(code, next), /CLUSTER_BACKUP_HOME.* set on the server/);
  });

  it('says how to replace a refused secret', () => {
    for (const code of [
      'config.otherPassphrase',
      'config.secretMissing',
      'consul.tokenUnknown',
      'copies.denied',
    ])
      assert.match(printedStep(code, ''), /agent start --server web1/);
    assert.equal(printedStep('docker.denied', ''), '');
  });

  it('names the server in a fix that is printed, and not in one that is stored', () => {
    const fix = invokeAsServer('web1', () => [commandPart('finish', 'prod')]);
    assert.equal(printedStep('', fix), '"cluster-backup repair prod --finish --server web1"');
    assert.equal(nextStep(fix).next, '"cluster-backup repair prod --finish"');
  });

  it('leaves a command for another server as it is', () => {
    const text = '"cluster-backup init --server ssh://USER@HOST"';
    assert.equal(printedStep('', [commandPart('addServer')]), text);
    assert.equal(printedStep('', text), text);
  });
});
