/** Where a restore gets an image. */
export type ImageSource =
  | { from: 'engine' }
  | { from: 'registry'; name: string }
  | { from: 'backup'; folder: string }
  /** The backup has no digest. Only a pull shows whether the tag still refers to the image. */
  | { from: 'tag' };

/** What is known about the image of a container that is restored. */
export interface ImageLocation {
  /** Undefined if the recorded image can't be had, or is not wanted. */
  source: ImageSource | undefined;
  /** What the container's image name refers to on the engine. */
  tag: 'same' | 'other' | 'absent';
  /** What it refers to in the registry. `unknown`: some image. Undefined without an answer. */
  registryTag: 'same' | 'other' | 'unknown' | undefined;
}
