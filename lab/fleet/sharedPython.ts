/** The environment of `--python`, as a lab records it. */
export interface SharedPython {
  /** Real path of the environment. */
  readonly folder: string;
  /** The Python that a venv was made from, such as one of pyenv; hosts see it at the same path. */
  readonly base?: string;
  /** Of Python 3. */
  readonly minor: number;
  readonly hasTorch: boolean;
}
