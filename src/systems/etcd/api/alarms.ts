// Names and numbers follow etcd-io/etcd api/etcdserverpb/rpc.proto.
import { Message } from '../database/protobuf';
import type { GrpcClient } from './grpc';

/** The field numbers of three messages. */
const ALARM_REQUEST = { action: 1, memberId: 2, alarm: 3 };
const ALARM_RESPONSE = { alarms: 2 };
const ALARM_MEMBER = { memberId: 1, alarm: 2 };

const DEACTIVATE = 2;
/** By their numbers. */
const ALARM_TYPES = ['NONE', 'NOSPACE', 'CORRUPT'];

/** As `etcdctl alarm disarm`. Returns the names of the alarms that were active. */
export async function disarmAlarms(client: GrpcClient, signal: AbortSignal): Promise<string[]> {
  // The default action lists the alarms.
  const active = await client.call('Maintenance/Alarm', {}, signal);
  const names = new Set<string>();
  for (const bytes of active.list(ALARM_RESPONSE.alarms)) {
    const member = new Message(bytes);
    const type = member.number(ALARM_MEMBER.alarm);
    const request = {
      [ALARM_REQUEST.action]: DEACTIVATE,
      [ALARM_REQUEST.memberId]: member.integer(ALARM_MEMBER.memberId),
      [ALARM_REQUEST.alarm]: type,
    };
    await client.call('Maintenance/Alarm', request, signal);
    names.add(ALARM_TYPES[type] ?? String(type));
  }
  return [...names];
}
