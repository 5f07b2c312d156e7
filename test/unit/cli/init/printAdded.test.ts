import assert from 'node:assert/strict';
import type { Cli } from '../../../../src/cli/cli';
import { printAdded } from '../../../../src/cli/init/printAdded';
import type { ClusterConfig } from '../../../../src/core/config/parse';
import type { NewCluster } from '../../../../src/flows/setup/addingCaller';
import { consul } from '../../../../src/systems/consul/definition';
import { cluster } from '../mocks';

describe('the result of init', () => {
  const policy = { copies: [{ to: '/nas' }, { to: 's3://backups/shop?region=eu-west-1' }] };
  function printed(changes: Partial<ClusterConfig>): string {
    const lines: string[] = [];
    const add = (line: string) => lines.push(line);
    const mockCli = { out: { text: add, note: add, announce: add, document: () => undefined } };
    const added = { system: consul, seen: {} } as unknown as NewCluster;
    printAdded(mockCli as unknown as Cli, cluster(changes), added);
    return lines.join('\n');
  }

  it('names the buckets that get unencrypted copies', () => {
    assert.match(printed({ policy }), /copied to s3:\/\/backups\/shop without encryption/);
    assert.doesNotMatch(printed({ policy, isEncryptionUndecided: true }), /s3:/);
    assert.doesNotMatch(printed({ policy, encryption: { publicKeys: ['key.asc'] } }), /s3:/);
  });
});
