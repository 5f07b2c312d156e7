import * as z from 'zod';
import { TarReader } from '../../../archives/tar/tarReader';
import { parseJson } from '../../../core/util/parseJson';

/** The limit of registries for a manifest. */
const MAX_MANIFEST_BYTES = 4 << 20;
/** Of files and references together. An image has up to 127 layers for each platform. */
const MAX_NAMES = 100_000;
const JSON_STARTS = Buffer.from('{[');

const descriptorSchema = z.object({
  digest: z.string(),
  /** A foreign layer of Windows is never exported. */
  urls: z.array(z.string()).nullish(),
  annotations: z.record(z.string(), z.string()).nullish(),
});
type Descriptor = z.infer<typeof descriptorSchema>;

/** A list, of which one image must be whole, or an image, which needs all of these files. */
type Manifest = { isList: boolean; paths: string[] };

const blobPath = ({ digest }: Descriptor) => `blobs/${digest.replace(':', '/')}`;
const isAttestation = ({ annotations }: Descriptor) =>
  annotations?.['vnd.docker.reference.type'] !== undefined;

/** An index and a manifest of the OCI image layout, and Docker's own `manifest.json`. */
const manifestSchema: z.ZodType<Manifest> = z.union([
  z.object({ manifests: z.array(descriptorSchema) }).transform(({ manifests }) => ({
    isList: true,
    paths: manifests.filter((image) => !isAttestation(image)).map(blobPath),
  })),
  z
    .object({ config: descriptorSchema, layers: z.array(descriptorSchema).nullish() })
    .transform(({ config, layers }) => ({
      isList: false,
      paths: [config, ...(layers ?? [])].filter(({ urls }) => !urls?.length).map(blobPath),
    })),
  z
    .array(z.object({ Config: z.string(), Layers: z.array(z.string()).nullish() }))
    .nonempty()
    .transform((images) => ({
      isList: false,
      paths: images.flatMap(({ Config, Layers }) => [Config, ...(Layers ?? [])]),
    })),
]);

/**
 * Checks that the output of `docker save` has all files that its manifest names. The containerd store leaves out what
 * it lacks, and reports no error (moby daemon/containerd/image_exporter.go, `WithSkipMissing`). It also lacks the
 * platforms that were never pulled, so one whole platform is enough.
 */
export class ExportCheck {
  readonly #files = new Set<string>();
  readonly #manifests = new Map<string, Manifest>();
  readonly #reader: TarReader;
  #names = 0;
  /** The current file, while it may be a manifest. */
  #candidate: { path: string; chunks: Buffer[] } | undefined;

  constructor(private readonly image: string) {
    this.#reader = new TarReader(
      {
        entry: ({ path, size }) => this.#begin(path.replace(/^\.\//, ''), size),
        data: (buffer, start, end) => this.#keep(buffer.subarray(start, end)),
        entryEnd: () => this.#parse(),
      },
      { what: `The tar of image ${image}`, allowTrailingZeros: true },
    );
  }

  /** Throws at the start of the tar's end marker, so that the caller can still mark the tar as incomplete. */
  push(chunk: Buffer): void {
    this.#reader.push(chunk);
    if (this.#reader.endMarkBytes === 0) return;
    // Before Docker 25, there is no index.
    if (['index.json', 'manifest.json'].some((root) => this.#isWhole(root, new Set()))) return;
    throw new Error(
      `The engine has exported ${this.image} without all of its layers. If a registry has the image, run \`docker login\` for it. Otherwise, build or load the image again.`,
    );
  }

  #begin(path: string, size: number): void {
    this.#count(1);
    this.#files.add(path);
    this.#candidate = size <= MAX_MANIFEST_BYTES ? { path, chunks: [] } : undefined;
  }

  #keep(bytes: Buffer): void {
    const [first] = this.#candidate?.chunks[0] ?? bytes;
    if (first === undefined) return;
    if (JSON_STARTS.includes(first)) this.#candidate?.chunks.push(Buffer.from(bytes));
    else this.#candidate = undefined;
  }

  #parse(): void {
    if (this.#candidate === undefined) return;
    const { path, chunks } = this.#candidate;
    const manifest = parseJson(Buffer.concat(chunks).toString(), manifestSchema);
    if (manifest === undefined) return;
    this.#count(manifest.paths.length);
    this.#manifests.set(path, manifest);
  }

  #count(names: number): void {
    this.#names += names;
    if (this.#names > MAX_NAMES) throw new Error(`The tar of ${this.image} names too many files.`);
  }

  #isWhole(path: string, visited: Set<string>): boolean {
    const manifest = this.#manifests.get(path);
    if (manifest === undefined || visited.has(path)) return false;
    visited.add(path);
    return manifest.isList
      ? manifest.paths.some((child) => this.#isWhole(child, visited))
      : manifest.paths.every((file) => this.#files.has(file));
  }
}
