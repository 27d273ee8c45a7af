// Writes and reads the fields of messages. Numbers are big-endian.
#include "module.h"

enum { MAXIMUM_ATTRIBUTES = 64, MAXIMUM_TEMPLATE_BYTES = 60000 };

CK_BYTE *buffer_extend(buffer *target, size_t count) {
    if (count > SIZE_MAX / 4 - target->size) target->failed = true;
    if (target->failed) return NULL;
    size_t needed = target->size + count;
    if (!target->bytes || needed > target->capacity) {
        // realloc would leave a copy of a secret in freed memory.
        size_t capacity = needed + target->size + 64;
        CK_BYTE *larger = malloc(capacity);
        if (!larger) {
            target->failed = true;
            return NULL;
        }
        if (target->bytes) memcpy(larger, target->bytes, target->size);
        buffer_clear(target);
        target->bytes = larger;
        target->capacity = capacity;
    }
    target->size = needed;
    return target->bytes + needed - count;
}

void put_bytes(buffer *target, const void *bytes, size_t count) {
    CK_BYTE *room = buffer_extend(target, count);
    if (room && count > 0) memcpy(room, bytes, count);
}

void put_number(buffer *target, uint64_t number, size_t width) {
    CK_BYTE *room = buffer_extend(target, width);
    for (size_t place = 0; room && place < width; place++) room[place] = (CK_BYTE)(number >> 8 * (width - 1 - place));
}

void put_field(buffer *target, const void *bytes, size_t count) {
    put_number(target, count, 4);
    put_bytes(target, bytes, count);
}

CK_RV check_template(const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    if (count > MAXIMUM_ATTRIBUTES || (!attributes && count > 0)) return CKR_ARGUMENTS_BAD;
    size_t room = MAXIMUM_TEMPLATE_BYTES;
    for (CK_ULONG place = 0; place < count; place++) {
        const CK_ATTRIBUTE *attribute = &attributes[place];
        bool lacks_value = !attribute->value && attribute->length > 0;
        if (lacks_value || attribute->length > room) return CKR_ATTRIBUTE_VALUE_INVALID;
        room -= attribute->length;
    }
    return CKR_OK;
}

void put_template(buffer *target, const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    put_number(target, count, 4);
    for (CK_ULONG place = 0; place < count; place++) {
        put_number(target, attributes[place].type, 8);
        put_field(target, attributes[place].value, attributes[place].length);
    }
}

void buffer_clear(buffer *target) {
    if (target->bytes) explicit_bzero(target->bytes, target->capacity);
    free(target->bytes);
    *target = (buffer){0};
}

reader reading(const buffer *source) { return (reader){.bytes = source->bytes, .size = source->size}; }

static reader take_bytes(reader *source, size_t count) {
    if (count > source->size) source->failed = true;
    if (source->failed) return (reader){.failed = true};
    reader part = {.bytes = source->bytes, .size = count};
    if (count > 0) source->bytes += count;
    source->size -= count;
    return part;
}

uint64_t take_number(reader *source, size_t width) {
    reader digits = take_bytes(source, width);
    uint64_t number = 0;
    for (size_t place = 0; place < digits.size; place++) number = number << 8 | digits.bytes[place];
    return number;
}

reader take_field(reader *source) { return take_bytes(source, take_number(source, 4)); }
