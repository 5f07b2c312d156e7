import * as z from 'zod';
import { differingFields } from '../../shared/objects/differences';
import { objectAt } from '../../shared/jsonValues';
import { settingsOf } from '../contents/apiJson';
import { type Access, type LiveObject, MISSING, type NomadObject } from './object';

export const recordSchema = z.looseObject({
  Name: z.string().regex(/^[\w-]+$/),
  ModifyIndex: z.number(),
});
type NamedRecord = z.infer<typeof recordSchema>;

const KINDS = {
  policy: { folder: '/v1/acl/policy', noun: 'ACL policy' },
  namespace: { folder: '/v1/namespace', noun: 'namespace' },
};

export function policyOf(stored: NamedRecord): NomadObject {
  const record = namedRecord('policy', stored);
  return {
    ...record,
    deletion: { reason: 'Tokens, roles and jobs that use it lose its permissions.' },
    async compare(access) {
      const live = await record.compare(access);
      const reason = 'Its rules apply at once to the tokens, roles and jobs that use it.';
      return live.same ? live : { ...live, reason };
    },
  };
}

/** A namespace is only created, because its settings affect jobs that were not selected. */
export function namespaceOf(stored: NamedRecord): NomadObject {
  const record = namedRecord('namespace', stored);
  const obstacle = {
    reason: 'An existing namespace is kept as it is. Change or delete it with Nomad.',
  };
  return {
    ...record,
    deletion: { obstacle },
    async compare(access) {
      const live = await record.compare(access);
      return live.index === 0 ? live : { ...live, obstacle };
    },
  };
}

/** These records have no check-and-set, so the index is checked just before each write. */
function namedRecord(kind: keyof typeof KINDS, stored: NamedRecord) {
  const { folder, noun } = KINDS[kind];
  const path = `${folder}/${stored.Name}`;
  const question = (verb: string, signal: AbortSignal) => ({
    purpose: `${verb} the ${noun} "${stored.Name}"`,
    needs: 'a management token',
    signal,
  });
  const read = ({ client, signal }: Access) =>
    client.find(path, recordSchema, question('read', signal));
  const change = async (access: Access, index: number, body?: object) => {
    if (((await read(access))?.ModifyIndex ?? 0) !== index) return false;
    await access.client.send(
      body ? 'POST' : 'DELETE',
      path,
      body,
      question(body ? 'write' : 'delete', access.signal),
    );
    return true;
  };
  return {
    index: stored.ModifyIndex,
    async compare(access: Access): Promise<LiveObject> {
      const live = await read(access);
      if (live === undefined) return MISSING;
      const differences = differingFields(comparedFields(stored), comparedFields(live));
      return { index: live.ModifyIndex, same: differences.length === 0, differences };
    },
    write: (access: Access, index: number) => change(access, index, writableFields(stored)),
    delete: (access: Access) => change(access, stored.ModifyIndex),
  };
}

/** Nomad computes the others. */
function writableFields({ Hash: _, RulesJSON: __, ...fields }: NamedRecord) {
  return fields;
}

function comparedFields(record: NamedRecord) {
  return settingsOf(objectAt(writableFields(record)));
}
