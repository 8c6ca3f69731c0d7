// Attaches dropped and pasted files to the message that the user is writing.

/**
 * @param {ChatState} state @param {() => import("./chat_conversation.js").Conversation | undefined} active
 * @param {AbortSignal} signal
 */
export function acceptFiles(state, active, signal) {
  // Anywhere but on a file field, a dropped file would otherwise replace the page.
  /** @param {DragEvent} event */
  const dragged = (event) => {
    const { dataTransfer: data, type } = event,
      target = /** @type {Element} */ (event.target),
      conversation = target.closest?.(".chat-main, .thread-panel") && active();
    if (!data?.types.includes("Files") || target.matches?.("[type=file]")) return;
    event.preventDefault();
    if (!conversation?.composer) return void (data.dropEffect = "none");
    if (type === "drop")
      conversation.composer.addFiles(
        [...data.files],
        [...data.items].some((item) => item.webkitGetAsEntry()?.isDirectory),
      );
    state.loadAttachments();
    state.attachments?.showDropTarget(event, conversation.element, conversation.room);
  };
  // A spreadsheet copies its cells both as text and as an image, and users expect the text.
  /** @param {ClipboardEvent} event */
  const pasted = (event) => {
    const data = event.clipboardData;
    if (!data?.files.length || data.getData("text/plain") || !active() || document.querySelector("dialog[open]")) return;
    event.preventDefault();
    active()?.composer?.addFiles([...data.files]);
  };
  addEventListener("dragover", dragged, { signal });
  addEventListener("drop", dragged, { signal });
  document.addEventListener("paste", pasted, { signal });
}
