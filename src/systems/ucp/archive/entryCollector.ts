import { createHash } from 'node:crypto';
import { rawToText } from '../../../core/util/fileName';
import { defined } from '../../../core/util/defined';
import type { SnapshotReport } from '../../../core/ports';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { EntryChecker } from '../../../archives/tar/entryChecker';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import type { TarListener } from '../../../archives/tar/tarReader';
import { CertificateCollector, isCertificateFile, MAX_PEM_BYTES } from './certificates';
import {
  SERVER_KEY,
  UCP_FOLDER,
  volumeOf,
  fewEntriesWarning,
  evaluateRule,
  type UcpRule,
  type UcpVolume,
} from './layout';

/** UCP has about twenty. */
const MAX_VOLUMES = 1000;

/** Records the contents of an archive while its entries are streamed, and rejects entries that are not allowed. */
export class UcpEntryCollector implements TarListener {
  readonly volumes = new Map<string, Omit<UcpVolume, 'whole'>>();
  readonly certificates = new CertificateCollector();
  private readonly checker = new EntryChecker('The backup');
  private hasKey = false;
  private readonly structure = createHash('sha256');
  private readonly pem = Buffer.alloc(MAX_PEM_BYTES);
  private pemPath: string | undefined;
  private pemFill = 0;
  private files = 0;
  private entries = 0;
  private fileBytes = 0;
  /** The volume of the last entry. If the archive breaks off, this volume is incomplete. */
  private current = '';
  private isUcp = false;
  private id: string | undefined;

  get rule(): UcpRule {
    const { files, entries } = this;
    return evaluateRule(this.volumes.keys(), { files, entries }, () => this.hasKey);
  }

  /** Whether the archive has any entry of UCP or MKE. */
  get hasVolumes(): boolean {
    return this.isUcp;
  }

  /** @param isComplete whether the archive was read to its end */
  listVolumes(isComplete: boolean): UcpVolume[] {
    return Array.from(this.volumes.values(), (volume) => ({
      ...volume,
      whole: isComplete || volume.name !== this.current,
    })).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  entry(entry: TarEntry): void {
    // This encoding is unambiguous: numbers contain no newline, and each name is preceded by its length.
    this.structure.update(
      `${entry.type} ${entry.size} ${entry.mtime} ${entry.rawPath.length} ${entry.rawPath}\n`,
      'latin1',
    );
    const path = this.checker.check(entry);
    if (path === '') return;
    const name = volumeOf(path);
    this.assertValidPosition(entry, path, name);
    this.entries++;
    const isFile = entry.type === 'file';
    if (isFile) {
      this.files++;
      this.fileBytes += entry.size;
    }
    // The engine's descriptions of containers are top-level files, next to the volumes.
    this.current = isFile && name === path ? '' : rawToText(name);
    if (this.current !== '') {
      const volume = this.volume(this.current);
      if (isFile) {
        volume.files++;
        volume.bytes += entry.size;
      }
    }
    if (path === SERVER_KEY) this.recordServerKey(entry);
    const isPem = isFile && isCertificateFile(path, entry.stored);
    this.pemPath = isPem ? rawToText(path) : undefined;
    this.pemFill = 0;
  }

  data(buffer: Buffer, start: number, end: number): void {
    if (this.pemPath !== undefined) this.pemFill += buffer.copy(this.pem, this.pemFill, start, end);
  }

  entryEnd(): void {
    if (this.pemPath === undefined) return;
    this.certificates.add(this.pemPath, this.pem.subarray(0, this.pemFill));
    this.pemPath = undefined;
    // The file may have contained a private key.
    this.pem.fill(0, 0, this.pemFill);
  }

  /** Called at the end of the archive. */
  end(): void {
    this.id = this.structure.digest('hex');
  }

  report(contentBytes: number): SnapshotReport {
    const stats = this.listVolumes(true).map(({ name, files, bytes }) => ({
      name,
      count: files,
      sum: bytes,
    }));
    const { names, authoritiesPem, found, unreadable } = this.certificates;
    const { rule } = this;
    const { id, files, holds } = rule;
    const doubt = fewEntriesWarning(rule);
    return {
      format: 'ucp',
      identity: this.id === undefined ? {} : { id: this.id, size: this.fileBytes },
      servers: [],
      stats,
      totalSize: this.fileBytes,
      counts: { Volume: stats.length, File: files, Certificate: found.length },
      facts: {
        sans: names,
        ca: authoritiesPem,
        rule: id,
        // True only for an archive that was read to its end.
        sound: this.id !== undefined && holds,
        files,
        ...defined({ doubt }),
        ...(unreadable.length > 0 && { unreadableCertificates: unreadable }),
      },
      contentBytes,
    };
  }

  /**
   * Rejects top-level entries that are neither files nor folders. The first entries decide whether this is a UCP backup
   * at all.
   */
  private assertValidPosition({ type, path: shown }: TarEntry, path: string, volume: string): void {
    if (UCP_FOLDER.test(volume)) this.isUcp = true;
    const isTopLevelSpecial = volume === path && type !== 'file';
    if (type === 'directory') return;
    if (!this.isUcp) {
      throw notUcpError(
        `a tar archive that begins with ${JSON.stringify(shown.slice(0, 200))}, which is in no volume of UCP or MKE`,
      );
    }
    if (isTopLevelSpecial) {
      throw snapshotErrors.unexpectedMember({
        message: `The backup contains ${JSON.stringify(shown.slice(0, 200))}, which is not a file in a volume.`,
        next: 'Use the original file from UCP or MKE, with nothing added.',
      });
    }
  }

  private volume(name: string): Omit<UcpVolume, 'whole'> {
    let volume = this.volumes.get(name);
    if (volume === undefined) {
      if (this.volumes.size >= MAX_VOLUMES) {
        throw snapshotErrors.bomb({ message: `The backup has over ${MAX_VOLUMES} volumes.` });
      }
      volume = { name, files: 0, bytes: 0 };
      this.volumes.set(name, volume);
    }
    return volume;
  }

  /** An empty key counts as missing. If the key occurs twice, the last one is restored. */
  private recordServerKey({ type, size }: TarEntry): void {
    this.hasKey = type === 'hardlink' || (type === 'file' && size > 0);
  }
}

/** @param description with its article: "a gzip file" */
export function notUcpError(description: string, options: { next?: string } = {}) {
  return snapshotErrors.notUcp({
    message: `This is not a backup of UCP or MKE: it is ${description}.`,
    ...options,
  });
}
