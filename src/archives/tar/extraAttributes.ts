export const ACCESS_ACL = 'system.posix_acl_access';
export const DEFAULT_ACL = 'system.posix_acl_default';
/** An ACL without entries. Setting it removes the one that a new file has inherited from its folder. */
export const NO_ACL = Buffer.of(2, 0, 0, 0);

/** From Linux's include/uapi/linux/posix_acl.h. The tag of a named user or group is twice that of the owner's. */
const TAGS: Readonly<Record<string, number>> = { user: 1, group: 4, mask: 16, other: 32 };
const NO_ID = 0xffffffff;

export function isAcl(name: string): boolean {
  return name === ACCESS_ACL || name === DEFAULT_ACL;
}

/** Whether Docker sets an extended attribute that is in a tar, but does not put it into one. */
export function isExtraAttribute(name: string): boolean {
  return isAcl(name) || name.startsWith('user.');
}

/** Turns lines like `user:33:rw-` into the value of an attribute. Undefined unless all users and groups are numbers. */
export function parseAcl(text: string): Buffer | undefined {
  const parts = [NO_ACL];
  for (const line of text.split('\n').filter(Boolean)) {
    const [, kind = '', id = '', rights = ''] =
      /^(\w+):(\d{0,10}):([r-][w-][x-])$/.exec(line) ?? [];
    const tag = Object.hasOwn(TAGS, kind) ? TAGS[kind] : undefined;
    if (tag === undefined || Number(id) > NO_ID) return undefined;
    const entry = Buffer.alloc(8);
    entry.writeUInt16LE(id === '' ? tag : 2 * tag, 0);
    entry.writeUInt16LE(parseInt(rights.replace(/\w/g, '1').replaceAll('-', '0'), 2), 2);
    entry.writeUInt32LE(id === '' ? NO_ID : Number(id), 4);
    parts.push(entry);
  }
  return Buffer.concat(parts);
}
