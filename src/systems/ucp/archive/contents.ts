import { createHash } from 'node:crypto';
import { defined } from '../../../core/defined';
import type { SnapshotReport } from '../../../core/ports';
import { snapshotErrors } from '../../shared/snapshotErrors';
import { EntryChecker } from '../../shared/tar/entryChecker';
import { textOf, type TarEntry } from '../../shared/tar/tarHeaders';
import type { TarListener } from '../../shared/tar/tarReader';
import { Certificates, isCertificateFile, MAX_PEM_BYTES } from './certificates';
import {
  SERVER_KEY,
  UCP_FOLDER,
  volumeOf,
  ruleDoubt,
  ruleFor,
  type UcpRule,
  type UcpVolume,
} from './layout';

/** The product has some twenty. */
const MAX_VOLUMES = 1000;

/** Takes down what an archive holds while its entries pass, and refuses what it may not hold. */
export class UcpContents implements TarListener {
  readonly volumes = new Map<string, Omit<UcpVolume, 'whole'>>();
  readonly certificates = new Certificates();
  private readonly checker = new EntryChecker('The backup');
  private hasKey = false;
  private readonly structure = createHash('sha256');
  private readonly pem = Buffer.alloc(MAX_PEM_BYTES);
  private pemPath: string | undefined;
  private pemFill = 0;
  private files = 0;
  private entries = 0;
  private fileBytes = 0;
  /** Volume of the last entry: where an archive breaks, this one is not whole. */
  private current = '';
  private isUcp = false;
  private id: string | undefined;

  get rule(): UcpRule {
    const { files, entries } = this;
    return ruleFor(this.volumes.keys(), { files, entries }, () => this.hasKey);
  }

  /** Whether anything of UCP or MKE came. */
  get hasVolumes(): boolean {
    return this.isUcp;
  }

  /** @param isWhole whether the archive has come to its end */
  shownVolumes(isWhole: boolean): UcpVolume[] {
    return Array.from(this.volumes.values(), (volume) => ({
      ...volume,
      whole: isWhole || volume.name !== this.current,
    })).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  entry(entry: TarEntry): void {
    // A newline stands in no number, and names are told apart by their length.
    this.structure.update(
      `${entry.type} ${entry.size} ${entry.mtime} ${entry.rawPath.length} ${entry.rawPath}\n`,
      'latin1',
    );
    const path = this.checker.check(entry);
    if (path === '') return;
    const name = volumeOf(path);
    this.place(entry, path, name);
    this.entries++;
    const isFile = entry.type === 'file';
    if (isFile) {
      this.files++;
      this.fileBytes += entry.size;
    }
    // What the engine says of a container lies beside the volumes.
    this.current = isFile && name === path ? '' : textOf(name);
    if (this.current !== '') {
      const volume = this.volume(this.current);
      if (isFile) {
        volume.files++;
        volume.bytes += entry.size;
      }
    }
    if (path === SERVER_KEY) this.key(entry);
    const isPem = isFile && isCertificateFile(path, entry.stored);
    this.pemPath = isPem ? textOf(path) : undefined;
    this.pemFill = 0;
  }

  data(buffer: Buffer, start: number, end: number): void {
    if (this.pemPath !== undefined) this.pemFill += buffer.copy(this.pem, this.pemFill, start, end);
  }

  entryEnd(): void {
    if (this.pemPath === undefined) return;
    this.certificates.add(this.pemPath, this.pem.subarray(0, this.pemFill));
    this.pemPath = undefined;
    // It may have been a private key.
    this.pem.fill(0, 0, this.pemFill);
  }

  /** The archive has come to its end. */
  end(): void {
    this.id = this.structure.digest('hex');
  }

  report(contentBytes: number): SnapshotReport {
    const stats = this.shownVolumes(true).map(({ name, files, bytes }) => ({
      name,
      count: files,
      sum: bytes,
    }));
    const { names, authoritiesPem, found, unreadable } = this.certificates;
    const { rule } = this;
    const { id, files, holds } = rule;
    const doubt = ruleDoubt(rule);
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
        // Only of what came to its end.
        sound: this.id !== undefined && holds,
        files,
        ...defined({ doubt }),
        ...(unreadable.length > 0 && { unreadableCertificates: unreadable }),
      },
      contentBytes,
    };
  }

  /** Refuses what would stand in a volume's place; what comes first tells whether it is a backup of UCP at all. */
  private place({ type, path: shown }: TarEntry, path: string, volume: string): void {
    if (UCP_FOLDER.test(volume)) this.isUcp = true;
    const isBeside = volume === path && type !== 'file';
    if (type === 'directory') return;
    if (!this.isUcp) {
      throw notUcp(
        `a tar archive that begins with ${JSON.stringify(shown.slice(0, 200))}, which is in no volume of UCP or MKE`,
      );
    }
    if (isBeside) {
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

  /** A key that is empty is none; where it comes twice, the last one is what is put back. */
  private key({ type, size }: TarEntry): void {
    this.hasKey = type === 'hardlink' || (type === 'file' && size > 0);
  }
}

/** @param what with its article: "a gzip file" */
export function notUcp(what: string, how: { next?: string } = {}) {
  return snapshotErrors.notUcp({
    message: `This is not a backup of UCP or MKE: it is ${what}.`,
    ...how,
  });
}
