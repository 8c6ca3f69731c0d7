// Loads the style sheets of the admin pages, which the first load leaves out. A module that imports this file
// runs only after they have loaded, so a page never appears unstyled.
import { loadStyles } from "./dom.js";

await Promise.all(["./users.css", "./servers.css"].map(loadStyles));
