import type { Json } from './recordApi';

/** The configuration entries that `service = "write"` allows (agent/structs/config_entry*.go, CanWrite). */
const SERVICE_ENTRY = /^service-(defaults|resolver|splitter|router)$/;

/** Returns undefined if the permission depends on Consul's version. A refused write then names it. */
export function permissionFor({ Kind, Name, DestinationName, AccessorID }: Json) {
  const destination = Kind === 'service-intentions' ? Name : DestinationName;
  if (typeof destination === 'string') {
    const subject = `the intentions of the service "${destination}"`;
    const rule = 'intentions = "write" for that service';
    return { Resource: 'intention', Segment: destination, subject, rule };
  }
  if (Kind === undefined && (Name ?? AccessorID) !== undefined) {
    const subject = 'ACL policies, roles and tokens';
    return { Resource: 'acl', Segment: '', subject, rule: 'acl = "write"' };
  }
  if (typeof Kind !== 'string' || typeof Name !== 'string' || !SERVICE_ENTRY.test(Kind))
    return undefined;
  const subject = `the configuration entry ${Kind}/${Name}`;
  const rule = 'service = "write" for that service';
  return { Resource: 'service', Segment: Name, subject, rule };
}
