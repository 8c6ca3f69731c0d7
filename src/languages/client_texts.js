// Lists the errors of herald.js and refusals.js that users can see, so that scripts/translations finds them. No page loads this file.
import { t } from "../web/language.js";

t("The server cannot be reached.");
t("The server is not responding.");
t("The server responded with status {status}.");
t("The response is not JSON. Check the server's address, and any proxy in between.");
t("The response is a web page. Check any proxy in between.");
t("Uploads are off on this server. An admin can turn them on with herald.files.size.");
t("The upload has expired or was deleted. Start again.");
t("The downloaded data is damaged. Try again.");
