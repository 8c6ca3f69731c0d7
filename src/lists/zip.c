// Reads ZIP archives. See zip.h.
//
// minizip reads the directory, and zlib unpacks the entries. minizip's own reader would stop at the stated size without
// noticing that more follows, and it has only one position.
#include "lists/zip.h"

#include "base/buf.h"

#include <errno.h>
#include <limits.h>
#include <minizip/unzip.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>

#define DAMAGED        "the ZIP archive is damaged"
#define COPY_AGAIN     ": download or create it again"
#define FLAG_ENCRYPTED 1
#define METHOD_STORED  0

struct indexed {
    uint64_t hash; // of the name
    struct zip_entry entry;
};

struct zip {
    unzFile file;
    int fd;
    struct buf index; // an array of struct indexed, in the order of `hash`
    unz_file_info64 info;
    char name[UINT16_MAX + 1]; // `info` and `name` describe minizip's current entry.
};

struct zip_stream {
    int fd;
    bool is_deflated, has_ended;
    uint64_t offset, packed; // the position and the number of the packed bytes that remain
    uint64_t size, produced;
    uLong crc, stated_crc;
    z_stream inflation;
    unsigned char input[64 * 1024];
};

// --- the directory -------------------------------------------------------------------------------------------

static char plain_separator(char byte) {
    return (char)(byte == '\\' ? '/' : byte);
}

// This is FNV-1a. A collision costs only a comparison of the names.
static uint64_t hash_of(struct str name) {
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < name.len; i++)
        hash = (hash ^ (unsigned char)plain_separator(name.ptr[i])) * UINT64_C(0x100000001b3);
    return hash;
}

static bool read_current(struct zip *zip) {
    if (unzGetCurrentFileInfo64(zip->file, &zip->info, zip->name, sizeof zip->name, NULL, 0, NULL, 0) !=
        UNZ_OK)
        return false;
    for (size_t i = 0; i < zip->info.size_filename; i++) zip->name[i] = plain_separator(zip->name[i]);
    return true;
}

static int go_to(struct zip *zip, const struct zip_entry *entry, struct err *err) {
    const unz64_file_pos position = {.pos_in_zip_directory = entry->position};
    if (unzGoToFilePos64(zip->file, &position) == UNZ_OK && read_current(zip)) return 0;
    return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
}

static int compare_indexed(const void *left, const void *right) {
    const struct indexed *a = left, *b = right;
    if (a->hash != b->hash) return a->hash < b->hash ? -1 : 1;
    return (a->entry.position > b->entry.position) - (a->entry.position < b->entry.position);
}

static int read_directory(struct zip *zip, zip_callback *each, void *context, struct err *err) {
    unz_global_info64 whole;
    if (unzGetGlobalInfo64(zip->file, &whole) != UNZ_OK) return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
    if (whole.number_entry > ZIP_ENTRIES_MAX)
        return err_set(err, ERR_LIMIT,
                       "the ZIP archive has more than 10,000,000 entries: leave some files out");
    for (uint64_t i = 0; i < whole.number_entry; i++) {
        if ((i > 0 && unzGoToNextFile(zip->file) != UNZ_OK) || !read_current(zip))
            return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
        const struct str name = {zip->name, zip->info.size_filename};
        const struct indexed indexed = {hash_of(name),
                                        {unzGetOffset64(zip->file), zip->info.uncompressed_size}};
        if (buf_append(&zip->index, &indexed, sizeof indexed) != 0)
            return err_set(err, ERR_MEMORY, "out of memory");
        each(context, name, &indexed.entry);
    }
    if (whole.number_entry > 0)
        qsort(zip->index.data, whole.number_entry, sizeof(struct indexed), compare_indexed);
    return 0;
}

// minizip passes the "path" of unzOpen2_64 through, so it can point to a descriptor.
static void *open_descriptor(void *opaque, const void *path, int mode) {
    (void)opaque, (void)mode;
    int fd = dup(*(const int *)path);
    FILE *file = fd >= 0 ? fdopen(fd, "rb") : NULL;
    if (file == NULL && fd >= 0) close(fd);
    return file;
}

// minizip accepts other data before an archive. An archive that is cut off behind an entry such as a .docx file would
// then pass for that entry.
static bool starts_the_file(const struct zip *zip) {
    char signature[4];
    unz_global_info64 whole;
    if (unzGetGlobalInfo64(zip->file, &whole) == UNZ_OK && whole.number_entry == 0) return true;
    return pread(zip->fd, signature, sizeof signature, (off_t)unzGetOffset64(zip->file)) ==
               sizeof signature &&
           memcmp(signature, "PK\1\2", sizeof signature) == 0;
}

struct zip *zip_open(int fd, zip_callback *each, void *context, struct err *err) {
    zlib_filefunc64_def files;
    struct zip *zip = calloc(1, sizeof *zip);
    if (zip == NULL) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    fill_fopen64_filefunc(&files);
    files.zopen64_file = open_descriptor;
    zip->fd = fd;
    zip->file = unzOpen2_64(&zip->fd, &files);
    if (zip->file == NULL || !starts_the_file(zip))
        (void)err_set(err, ERR_INVALID, "the file is not a ZIP archive, or it is incomplete" COPY_AGAIN);
    else if (read_directory(zip, each, context, err) == 0)
        return zip;
    zip_close(zip);
    return NULL;
}

void zip_close(struct zip *zip) {
    if (zip == NULL) return;
    if (zip->file != NULL) (void)unzClose(zip->file);
    buf_free(&zip->index);
    free(zip);
}

static bool is_current(const struct zip *zip, struct str name) {
    if (name.len != zip->info.size_filename) return false;
    for (size_t i = 0; i < name.len; i++)
        if (plain_separator(name.ptr[i]) != zip->name[i]) return false;
    return true;
}

int zip_find(struct zip *zip, struct str name, struct zip_entry *entry, struct err *err) {
    const struct indexed *index = (const void *)zip->index.data;
    size_t count = zip->index.len / sizeof *index, first = 0;
    uint64_t hash = hash_of(name);
    for (size_t end = count; first < end;) {
        size_t middle = first + (end - first) / 2;
        if (index[middle].hash < hash)
            first = middle + 1;
        else
            end = middle;
    }
    for (; first < count && index[first].hash == hash; first++) {
        if (go_to(zip, &index[first].entry, err) != 0) return -1;
        *entry = index[first].entry;
        if (is_current(zip, name)) return 1;
    }
    return 0;
}

// --- streams -------------------------------------------------------------------------------------------------

static int find_bytes(struct zip *zip, const struct zip_entry *entry, uint64_t *offset, struct err *err) {
    if (go_to(zip, entry, err) != 0) return -1;
    uLong method = zip->info.compression_method;
    if (zip->info.flag & FLAG_ENCRYPTED)
        return err_set(err, ERR_INVALID, "the ZIP archive is encrypted: create it again without a password");
    if (method != METHOD_STORED && method != Z_DEFLATED)
        return err_set(
            err, ERR_INVALID,
            "the ZIP archive uses the compression method %lu: unpack it, and pack it again with zip -r",
            method);
    if (unzOpenCurrentFile2(zip->file, NULL, NULL, 1) != UNZ_OK) // This checks the entry's own header.
        return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
    *offset = unzGetCurrentFileZStreamPos64(zip->file);
    (void)unzCloseCurrentFile(zip->file);
    return 0;
}

struct zip_stream *zip_stream_open(struct zip *zip, const struct zip_entry *entry, struct err *err) {
    uint64_t offset = 0;
    if (find_bytes(zip, entry, &offset, err) != 0) return NULL;
    struct zip_stream *stream = calloc(1, sizeof *stream);
    if (stream == NULL || inflateInit2(&stream->inflation, -MAX_WBITS) != Z_OK) {
        free(stream);
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    stream->fd = zip->fd;
    stream->is_deflated = zip->info.compression_method == Z_DEFLATED;
    stream->offset = offset;
    stream->packed = zip->info.compressed_size;
    stream->size = zip->info.uncompressed_size;
    stream->stated_crc = zip->info.crc;
    return stream;
}

void zip_stream_close(struct zip_stream *stream) {
    if (stream != NULL) (void)inflateEnd(&stream->inflation);
    free(stream);
}

static ssize_t read_packed(struct zip_stream *stream, void *bytes, size_t capacity, struct err *err) {
    size_t wanted = capacity < stream->packed ? capacity : (size_t)stream->packed;
    if (wanted == 0) return 0;
    ssize_t got = pread(stream->fd, bytes, wanted, (off_t)stream->offset);
    if (got < 0) return err_system(err, errno, "cannot read the ZIP archive");
    if (got == 0) return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
    stream->offset += (uint64_t)got;
    stream->packed -= (uint64_t)got;
    return got;
}

static ssize_t read_deflated(struct zip_stream *stream, char *bytes, size_t capacity, struct err *err) {
    z_stream *inflation = &stream->inflation;
    inflation->next_out = (unsigned char *)bytes;
    inflation->avail_out = (uInt)capacity;
    while (!stream->has_ended && inflation->avail_out == capacity) {
        if (inflation->avail_in == 0) {
            ssize_t got = read_packed(stream, stream->input, sizeof stream->input, err);
            if (got < 0) return -1;
            inflation->next_in = stream->input;
            inflation->avail_in = (uInt)got;
        }
        int rc = inflate(inflation, Z_NO_FLUSH);
        if (rc == Z_MEM_ERROR) return err_set(err, ERR_MEMORY, "out of memory");
        if (rc != Z_OK && rc != Z_STREAM_END) return err_set(err, ERR_INVALID, DAMAGED COPY_AGAIN);
        stream->has_ended = rc == Z_STREAM_END;
    }
    return (ssize_t)(capacity - inflation->avail_out);
}

ssize_t zip_stream_read(struct zip_stream *stream, char *bytes, size_t capacity, struct err *err) {
    if (capacity > INT_MAX) capacity = INT_MAX;
    ssize_t got = stream->is_deflated ? read_deflated(stream, bytes, capacity, err)
                                      : read_packed(stream, bytes, capacity, err);
    if (got < 0) return -1;
    stream->produced += (uint64_t)got;
    if (stream->produced > stream->size)
        return err_set(err, ERR_INVALID,
                       DAMAGED ", because an entry expands past its stated size" COPY_AGAIN);
    stream->crc = crc32_z(stream->crc, (const unsigned char *)bytes, (size_t)got);
    if (got == 0 && (stream->produced < stream->size || stream->crc != stream->stated_crc))
        return err_set(err, ERR_INVALID,
                       DAMAGED ", because an entry has a wrong size or checksum" COPY_AGAIN);
    return got;
}
