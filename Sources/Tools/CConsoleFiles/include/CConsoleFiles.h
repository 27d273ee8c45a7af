// The files of the web console, which the compiler embeds.
#pragma once

typedef struct {
    // The path below the folder Web.
    const char *_Nullable name;
    // The content, which ends with a zero.
    const unsigned char *_Nullable text;
} console_file;

// All files. The entry behind the last one has no name.
const console_file *_Nonnull console_files(void);
