import assert from 'node:assert/strict';
import type { DockerEngine } from '../../../../../src/systems/docker/engine/engine';
import type { NodeEngine } from '../../../../../src/systems/docker/cluster/engines';
import { UcpCommandContainer } from '../../../../../src/systems/ucp/container/commandContainer';
import { resolveUcpVersion } from '../../../../../src/systems/ucp/versions';

interface Created {
  Tty: boolean;
  HostConfig: { LogConfig: { Type: string }; SecurityOpt?: string[] };
}

/** Returns the create request for an engine with these options. A mock, because our test engines can't run SELinux. */
async function created(...SecurityOptions: string[]): Promise<Created> {
  let asked: Created | undefined;
  const engine: Partial<DockerEngine> = {
    where: 'a test',
    json: ((_: string, { body }: { body: Created }) => {
      asked = body;
      return Promise.resolve({ Id: 'abc' });
    }) as unknown as DockerEngine['json'],
  };
  const on = { node: 'one', engine, info: { SecurityOptions } } as unknown as NodeEngine;
  const version = resolveUcpVersion('3.2.6');
  const command = { version, command: 'backup', args: [], secrets: [], purpose: 'test' };
  assert.equal(await new UcpCommandContainer(on, command, 'run').create(), true);
  return asked ?? assert.fail('nothing was asked');
}

describe('The container of UCP', () => {
  it('disables SELinux labels only if the engine uses SELinux, and has no log or TTY', async () => {
    for (const option of ['name=selinux', 'selinux']) {
      const { HostConfig } = await created('name=seccomp,profile=builtin', option);
      assert.deepEqual(HostConfig.SecurityOpt, ['label=disable'], option);
    }
    const { HostConfig, Tty } = await created('name=seccomp,profile=builtin', 'name=cgroupns');
    assert.equal(HostConfig.SecurityOpt, undefined);
    assert.equal(HostConfig.LogConfig.Type, 'none');
    assert.equal(Tty, false);
  });
});
