// embed.go generates this module when it bundles the element.

/** element.css with its imports. */
export const styles: string;

/** The texts that the element uses, by language and key. */
export const catalogs: Record<string, Record<string, string | Record<string, string>>>;
