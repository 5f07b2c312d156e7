import {
  concatRaw,
  parentName,
  type RawName,
  rawToBytes,
  textToRaw,
} from '../../../../../core/util/fileName';
import {
  ACCESS_ACL,
  DEFAULT_ACL,
  isExtraAttribute,
  NO_ACL,
} from '../../../../../archives/tar/extraAttributes';
import { withPaxRecords } from '../../../../../archives/tar/renamedEntry';
import { paddingOf, TAR_BLOCK_BYTES, XATTR } from '../../../../../archives/tar/tarHeaders';
import { headerBlock, NAME_FIELD_BYTES } from '../../../../../archives/tar/headerBlock';
import { linkKeyOf, secondsOf, type DataItem, type DataItems } from './dataItem';

export const TAR_END = Buffer.alloc(2 * TAR_BLOCK_BYTES);

const FLAGS = { file: '0', symlink: '2', character: '3', block: '4', directory: '5', fifo: '6' };
const HARD_LINK_FLAG = '1';
const CHUNK_BYTES = 1 << 16;
/** The only attribute that Docker reads. */
const CAPABILITY = 'security.capability';
/** The key of a pax record can't have `=`, and those of overlayfs belong to the machine. */
const UNPORTABLE = /=|^user\.overlay\./;

/** Writes items as the tar of a backup in one file, without `TAR_END`. No chunk ends within a header. */
export async function* engineTar(
  items: DataItems,
  isWanted: (item: DataItem) => boolean,
): AsyncGenerator<Buffer> {
  const links = new HardLinks();
  const parts: Buffer[] = [];
  /** The folders whose new entries inherit an ACL. */
  const bequeathing = new Set<RawName>();
  let length = 0;
  let padding = 0;
  let hasBytes = false;
  const add = (part: Buffer) => {
    parts.push(part);
    length += part.length;
  };
  for await (const item of items) {
    if (Buffer.isBuffer(item)) {
      if (hasBytes) add(item);
    } else if (isWanted(item)) {
      const firstName = links.firstNameOf(item);
      hasBytes = item.type === 'file' && firstName === undefined;
      const size = hasBytes ? item.size : 0;
      add(TAR_END.subarray(0, padding));
      add(
        headersOf(
          item,
          size,
          firstName,
          item.name !== '' && bequeathing.has(parentName(item.name)),
        ),
      );
      if (item.xattrs?.has(DEFAULT_ACL)) bequeathing.add(item.name);
      padding = paddingOf(size);
    } else hasBytes = false;
    if (length < CHUNK_BYTES) continue;
    length = 0;
    yield Buffer.concat(parts.splice(0));
  }
  yield Buffer.concat([...parts, TAR_END.subarray(0, padding)]);
}

/** Remembers a file until all of its names have passed. */
class HardLinks {
  private readonly files = new Map<string, { name: RawName; missing: number }>();

  /** Returns undefined for the first name itself. */
  firstNameOf(item: DataItem): RawName | undefined {
    const key = linkKeyOf(item);
    if (key === undefined) return undefined;
    const first = this.files.get(key);
    if (first === undefined) this.files.set(key, { name: item.name, missing: item.links - 1 });
    else if (--first.missing === 0) this.files.delete(key);
    return first?.name;
  }
}

const needsPaxRecord = (name: RawName) => name.length > NAME_FIELD_BYTES || /[^ -~]/.test(name);

function headersOf(
  item: DataItem,
  size: number,
  firstName: RawName | undefined,
  inheritsAcl: boolean,
): Buffer {
  const { name, type, device = '0:0' } = item;
  const path = concatRaw('./', name, type === 'directory' && name !== '' ? '/' : '');
  const link = firstName === undefined ? item.link : concatRaw('./', firstName);
  const time = secondsOf(item.mtime);
  const [major = 0, minor = 0] = device.split(':').map(Number);
  const block = headerBlock({
    name: path,
    link,
    typeFlag: firstName === undefined ? FLAGS[type] : HARD_LINK_FLAG,
    mode: item.mode,
    uid: item.uid,
    gid: item.gid,
    size,
    mtime: time,
    device: { major, minor },
  });
  const records = new Map<string, Buffer>();
  if (needsPaxRecord(path)) records.set('path', rawToBytes(path));
  if (needsPaxRecord(link)) records.set('linkpath', rawToBytes(link));
  if (time < 0) records.set('mtime', Buffer.from(String(time)));
  const capability = item.xattrs?.get(CAPABILITY);
  if (capability) records.set(XATTR + CAPABILITY, portableCapability(capability));
  if (inheritsAcl && type !== 'symlink') records.set(XATTR + ACCESS_ACL, NO_ACL);
  if (inheritsAcl && type === 'directory') records.set(XATTR + DEFAULT_ACL, NO_ACL);
  for (const [key, value] of item.xattrs ?? [])
    if (isExtraAttribute(key) && !UNPORTABLE.test(key)) records.set(XATTR + textToRaw(key), value);
  return records.size === 0 ? block : withPaxRecords(block, records);
}

/** Revision 3 is valid only in one user namespace, so an engine turns it into revision 2. */
function portableCapability(value: Buffer): Buffer {
  return value[3] === 3 ? Buffer.from(value.subarray(0, 20)).fill(2, 3, 4) : value;
}
