import assert from 'node:assert/strict';
import { EngineStatusError } from '../../../../src/systems/docker/engine/errors';
import { etcdErrors } from '../../../../src/systems/etcd/errors';
import { Refusal } from '../../../../src/systems/kubernetes/cluster/cluster';
import { nomadErrors } from '../../../../src/systems/nomad/errors';
import { HttpStatusError } from '../../../../src/systems/shared/http/client';
import { failedWrite } from '../../../../src/systems/shared/objects/outcomes';

describe('A write that gets an error as its response', () => {
  /** Consul and Vault report a status as Nomad does. */
  const errorsOf = (status: number, message: string) => [
    nomadErrors.serverError({ message, cause: new HttpStatusError(status, {}, message) }),
    new EngineStatusError(status, message, message),
    new Refusal({ status, text: JSON.stringify({ message }) }),
  ];

  for (const [status, message, isUnknown] of [
    [502, 'Bad Gateway', true],
    [504, 'a page of HTML', true],
    [500, 'etcdserver: request timed out', true],
    [503, 'rpc error: context deadline exceeded', true],
    [500, 'leadership lost while committing log', true],
    [500, 'failed calling webhook "policy": context deadline exceeded', undefined],
    [500, 'invalid value for timeout', undefined],
    [503, 'Vault is sealed', undefined],
  ] as const)
    it(`${isUnknown ? 'is not known' : 'has failed'} after ${status}, ${message}`, () => {
      for (const error of errorsOf(status, message))
        assert.equal(failedWrite(error).isUnknown, isUnknown, error.constructor.name);
    });

  it('is not known after a timeout of etcd, which has no HTTP status', () => {
    const after = (message: string) => failedWrite(etcdErrors.serverError({ message })).isUnknown;
    assert.equal(after('request timed out'), true);
    assert.equal(after('database space exceeded'), undefined);
  });
});
