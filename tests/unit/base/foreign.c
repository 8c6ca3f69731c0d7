// Hashes of passwords that others have made: known ones of every kind, and what is refused.
#include "base/imported_hash.h"

#include "base/password.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include <cmocka.h>
#include <crypt.h>
#include <openssl/crypto.h>

#define PASSWORD "Tulip-4471"

// Made by crypt(3), argon2(1), openssl-passwd(1) and Python's hashlib.
static const char *const known[] = {
    "$2a$04$abcdefghijklmnopqrstuus.6ESlalcU4ypJG0.wbioRfJvB1VyTm",
    "$2b$05$abcdefghijklmnopqrstuuugYJJsTHUIk7usnyLnbjde2dctJo/2i",
    "$2y$10$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe",
    "$wp$2y$04$abcdefghijklmnopqrstuuWnfkFzFNjFS2VZ3OuoPyby3StPrRBPy",
    "$1$saltsalt$EfVVVbDQAjeoa.OEq4gzc1",
    "$apr1$pepper12$Xj4T3bTugGHJgrFdwjKiw/",
    "$5$saltstring$mSYkUEBajCvvxCFNHqoQo5kp597C.6cxWtFOC/7foE7",
    "$5$rounds=1000$roundstoolow$sJYBoaBAtxQ88HYJf1UrM2HuWMkFS7fcMxGeLfvZLDC",
    "$6$saltstring$N2aVLvCm3Ebdik0FW2w1MQqkmtDry4Tq4PCHlVA5uxV4BTIRJmY4yrFHVg8WGmEWjLtpLHOGYesL1f4rsNVyl.",
    ("$6$rounds=10000$saltstringsaltst$NxH9pC6EwBtt3EcENDR3j5h6RPwo/ZzPxowTTSEZF.JfJiFoBT6C/"
     "1hBFgpPF7vVHY3boPXKWkn8MvRpppl0P0"),
    "$y$j9T$Xt0Sm1tWmnwnGm3N8JxPb.$Ysr8vjDDNT2xmGNMI5tAwfcqutL.juHBbgCJNobCgM0",
    "$gy$j75$Xt0Sm1tWmnwnGm3N8JxPb.$Jm9vKFITtWiz1lLR4mPV9sruXC/dcqIbuQyzFCTfpJ8",
    "$7$CU..../....2Q9obwLhin8qvQl6sisAO/$EQv5OkU2f41A2jMovyYkpquxN.HRTKGU9MQAOjuRLz/",
    "$argon2id$v=19$m=65536,t=4,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc",
    "$argon2id$v=19$m=8192,t=2,p=4$c29tZXNhbHRzb21lc2FsdA$2hZZa5t/D8OSNWzk2qyr2ri69LUMeARcQRf5kolaFQ4",
    "$argon2i$v=19$m=8192,t=3,p=1$c29tZXNhbHRzb21lc2FsdA$LnAmSE9wgLvA664XtczlDs/iCA4xRqSA+hjIZCsYR9Y",
    "{SHA}wKErRXrakglupUq2Ylu/hAAy+XA=",
    "{SSHA}rQ1oNHnheqorbWV+5p08Xbm4xy8BAgP+",
    "{SSHA256}d1x/lH4QK0/iCZs3rmSEb/XJFD2MSBlWAEBHcDFbZNRzYWx0c2FsdA==",
    ("{SSHA512}LfYLUi4fRqFCNp5z/KNDoIchrQBFIqpYoHjbRq1lBFCJJNturbbIC/"
     "qet/TyPgQdEieZa+blgap9YCYUgwBmFDAxMjM0NTY3ODlhYmNkZWY="),
    "$P$BzAxmple1lEcVoK.bB10KoHmYHdSHD0",
    "$H$5zAxmple1PmJ7u3ybdSx1NV28GOfAq0",
    "pbkdf2_sha256$1000$Xt0Sm1tWmnwnGm3N8JxPbq$LPgw9P7LbxNY9XgYIPbYNtku/Nbwb4mIcxoyCbb3YL4=",
    ("$pbkdf2-sha256$1000$c29tZXNhbHRzb21lc2FsdA$v0LJM6mLwaLKqGq6ODLm7MGt+M7afLllkPbyMpzct2aKdBT"
     "uM6G7mllC48UxeFHUkiTuVj5hhTSDIHyxsHMIoA=="),
    ("{PBKDF2-SHA512}1000$yMnKy8zNzs/Q0dLT1NXW19jZ2tvc3d7f$JAAA0j0nv8tf+O3witWSSTcSVHoHmtlnYYb4S"
     "ofF/jksExPUyC80crclPtjLgk6Gi5yNqQG5Egh64loDWyurMg=="),
    ("$pbkdf2-sha512$1000$yMnKy8zNzs/Q0dLT1NXW19jZ2tvc3d7f$JAAA0j0nv8tf.O3witWSSTcSVHoHmtlnYYb4S"
     "ofF/jksExPUyC80crclPtjLgk6Gi5yNqQG5Egh64loDWyurMg"),
    ("{PBKDF2_SHA256}AAAD6AABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4fICEiIyQlJicoKSorLC0uLzAxMjM"
     "0NTY3ODk6Ozw9Pj8jLjZJK+trB5KzPlz30Xh2j+nE5eijHGo9kmvZKscRX/6MYSehqz9fDzrnKMK0n1s6U70NA0Ae1"
     "ZPFwUfAJXNBaPki+oY3cJz/udNEqIEnF90fblh+kCKlP5y5PpKaQjzsJiCc3mHJm8EigJiAYzx+OIp3t4JDScM2ijH"
     "UchGmeVH8vMXR+S/c/FHJMQEWu3dMQ17IoKsDg4ven1LVMntfeHRvoUcBMkqE9YTBZOGO8mAzP2NJ+hsQeTOTWqhNL"
     "pUhd5XLVUpwemfDH/lB7Gs4fcF3FqYOiY9mvbDwzCJI4RgSnnzzimx7kBM8ozgikh+xA8cuTa8A7gyG8ha0QzEf"),
    // These were made by passlib, argon2-cffi and hashlib.
    "$argon2id$v=19$m=64,t=1,p=8,k=16$++++c2Vhc2FsdC1waW5jaA$tmaRKxopr5OVtdhJDyTohQ",
    "$scrypt$ln=6,r=8,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
    ("$scrypt$ln=4,r=8,p=1$++++c2Vhc2FsdC1waW5jaPvvvnNlYXNhbHQtcGluY2g$Dldtd"
     "cWbdQmutFzMfEAY4NziTa9b8xE9ZwE34HP9dPQwT72bDgjWhz4TfhqzeAexiNS0QxCVp9sTJ/JIX99Wzg"),
    "$pbkdf2$1000$....c2Vhc2FsdC1waW5jaA$EoJNuyoyQ74dZ3qAb1ZNIBUQowg",
    "$pbkdf2-sha1$1000$....c2Vhc2FsdC1waW5jaA$EoJNuyoyQ74dZ3qAb1ZNIBUQowg",
    "{PBKDF2}1000$....c2Vhc2FsdC1waW5jaA$EoJNuyoyQ74dZ3qAb1ZNIBUQowg",
    "$pbkdf2-sha224$1000$....c2Vhc2FsdC1waW5jaA$S7QjMY.mu8GVawbcDnP8/16cNIq5NHQZ2RBK4Q",
    ("$pbkdf2-sha384$1000$....c2Vhc2FsdC1waW5jaA$WAOOVBzJ7Yaupkek5i4Tfno6vD3"
     "1j4tWRvdUSSXAk9vOeI4iKFaiLuLnIC4BQQ2o"),
    ("{PBKDF2-SHA384}1000$....c2Vhc2FsdC1waW5jaA$WAOOVBzJ7Yaupkek5i4Tfno6vD3"
     "1j4tWRvdUSSXAk9vOeI4iKFaiLuLnIC4BQQ2o"),
    "$bcrypt-sha256$v=2,t=2b,r=4$lIh2SNoMeiAZkrFLr1S6Le$C4HRxedNQUYd8UO.ghiBjHlsUOXaO0G",
    "$2x$04$wot/ps1f0srX66Ya46sMyeaivDcxYL7IocEM3B/dGkUep9VNv8DwC",
    "$argon2d$v=19$m=64,t=3,p=4$++++c2Vhc2FsdC1waW5jaA$X56HQc5tTTkon6FMoUINkILpMmGq4GFD6QlQm2SS+j4",
    "$argon2d$v=19$m=100,t=2,p=3$++++c2Vhc2FsdC1waW5jaA$LLloISWs4xGQZ0ehp1VF6A",
};
// The last two are argon2d, which OpenSSL has since version 3.2.
#define KNOWN (sizeof known / sizeof *known - (OpenSSL_version_num() >= 0x30200000 ? 0 : 2))

static void read_well(const char *text, char hash[SECRET_HASH_SIZE]) {
    struct err err = {0};
    if (imported_hash_read(str_of(text), hash, &err) != 0) fail_msg("%s: %s", text, err.text);
    assert_true(imported_hash_is(hash));
}

static void assert_refused(struct str text, enum err_code code, const char *why) {
    char hash[SECRET_HASH_SIZE];
    struct err err = {0};
    if (imported_hash_read(text, hash, &err) == 0) fail_msg("taken: %.*s", (int)text.len, text.ptr);
    if (err.code != code || !strstr(err.text, why)) fail_msg("%.*s: %s", (int)text.len, text.ptr, err.text);
}

static void the_password_of_every_kind_of_hash_is_right_and_no_other(void **state) {
    (void)state;
    char hash[SECRET_HASH_SIZE];
    for (size_t i = 0; i < KNOWN; i++) {
        read_well(known[i], hash);
        if (imported_hash_verify(hash, STR(PASSWORD)) != 1) fail_msg("wrong by %s", known[i]);
        assert_int_equal(imported_hash_verify(hash, STR("Tulip-4472")), 0);
        assert_int_equal(imported_hash_verify(hash, STR("")), 0);
        assert_int_equal(imported_hash_verify(hash, STR(PASSWORD "\0x")), 0);
    }
}

static void wordpress_counts_no_blanks_around_a_password(void **state) {
    (void)state;
    char hash[SECRET_HASH_SIZE];
    for (size_t i = 0; i < KNOWN; i++) {
        bool counts = strncmp(known[i], "$P$", 3) != 0 && strncmp(known[i], "$wp$", 4) != 0;
        read_well(known[i], hash);
        assert_int_equal(imported_hash_verify(hash, STR(" " PASSWORD "\r\n")), counts ? 0 : 2);
    }
    read_well("$P$5Example1yB/zhnD.4ba2MdNKoD4l9/", hash); // of another product, which counts them
    assert_int_equal(imported_hash_verify(hash, STR(PASSWORD " ")), 1);
    assert_int_equal(imported_hash_verify(hash, STR(PASSWORD)), 0);
}

static void others_vectors_hold(void **state) {
    (void)state;
    static const char *const pairs[][2] = {
        {"$P$9IQRaTwmfeRo7ud9Fh4E2PdI0S3r.L0", "test12345"},                     // phpass
        {"$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "U*U"}, // crypt_blowfish
        {"$2a$05$CCCCCCCCCCCCCCCCCCCCC/E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW", "U*U"}, // bits that nobody needs
    };
    char hash[SECRET_HASH_SIZE];
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        read_well(pairs[i][0], hash);
        assert_int_equal(imported_hash_verify(hash, str_of(pairs[i][1])), 1);
    }
}

static void what_others_put_before_a_hash_is_left_out(void **state) {
    (void)state;
    static const char *const wraps[] = {"{CRYPT}", "{crypt}", "{BLF-CRYPT}", "1|"};
    char hash[SECRET_HASH_SIZE], text[SECRET_HASH_SIZE + 16], plain[SECRET_HASH_SIZE];
    read_well(known[0], plain);
    for (size_t i = 0; i < sizeof wraps / sizeof *wraps; i++) {
        snprintf(text, sizeof text, "%s%s", wraps[i], known[0]);
        read_well(text, hash);
        assert_string_equal(hash, plain);
    }
    read_well("{ssha}rQ1oNHnheqorbWV+5p08Xbm4xy8BAgP+", hash);
    assert_int_equal(imported_hash_verify(hash, STR(PASSWORD)), 1);
    read_well("{SSHA}rQ1oNHnheqorbWV+5p08Xbm4xy8BAgP+", plain);
    assert_string_equal(hash, plain);
}

static void a_hash_that_is_cut_short_is_refused_wherever_it_is_cut(void **state) {
    (void)state;
    char text[512];
    for (size_t i = 0; i < KNOWN; i++) {
        size_t len = strlen(known[i]);
        bool digest = known[i][0] == '{' || strncmp(known[i], "$argon2", 7) == 0 ||
                      strstr(known[i], "pbkdf2") || strstr(known[i], "$scrypt$");
        // Base 64 tells only a part of where it was cut: the salt of {SSHA...} and argon2's tag have any length.
        for (size_t cut = digest ? 20 : 1; cut < len && !digest; cut++)
            assert_refused((struct str){known[i], len - cut}, ERR_INVALID, "");
        snprintf(text, sizeof text, "%s", known[i]);
        text[len / 2] = '\n';
        assert_refused((struct str){text, len}, ERR_INVALID, "truncated");
    }
    assert_refused(STR("{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="), ERR_INVALID, "truncated"); // without a salt
    assert_refused(STR("{SSHA}rQ1oNHnheqor"), ERR_INVALID, "truncated");
    assert_refused(STR("$argon2id$v=19$m=65536,t=4,p=1$c29tZXNhbHRzb21lc2FsdA$"), ERR_INVALID, "truncated");
    assert_refused(STR("$argon2id$v=19$m=65536,t=4,p=1$c29tZX"), ERR_INVALID, "truncated");
    assert_refused(STR("$argon2id$v=19$m=64,t=1,p=1$c29téNhbHRzb21l$tmaRKxopr5OVtdhJDyTohQ"), ERR_INVALID,
                   "truncated");
    assert_refused(STR("$P$BzAxmplehashhashhashhash0"), ERR_INVALID, "truncated");
    assert_refused(STR("$pbkdf2-sha256$1000$c29tZXNhbHRzb21lc2FsdA$v0LJM6mLwaLKqGq6OD"), ERR_INVALID,
                   "truncated");
    assert_refused(STR("{PBKDF2_SHA256}AAAD6AABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"), ERR_INVALID,
                   "truncated");
}

static void what_is_no_hash_known_here_is_refused(void **state) {
    (void)state;
    static const char *const others[] = {
        "",
        "$",
        "{",
        "x",
        "Tulip-4471",
        "5f4dcc3b5aa765d61d8327deb882cf99",
        "$S$DrupalDrupalDrupal",
        "$apr2$salt$hash",
        "pbkdf2_sha1$1000$salt$hash",
        "{MD5}XrY7u+Ae7tCTyyK7j1rNww==",
        "$p$BzAxmple1lEcVoK.bB10KoHmYHdSHD0",
        "{CRYPT}ab01FAX.bQRSU",
        "=$1$saltsalt$EfVVVbDQAjeoa.OEq4gzc1",
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        assert_refused(str_of(others[i]), ERR_INVALID, "unsupported password hash");
    assert_refused(STR("$argon2id$m=4096,t=3,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5O"),
                   ERR_INVALID, "version");
}

static void a_hash_that_costs_too_much_is_refused(void **state) {
    (void)state;
    static const char *const dear[] = {
        "$2y$15$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe",
        "$2y$31$abcdefghijklmnopqrstuuH1oDGdK6c3FmkmrhZo2iiWp5tTDePUe",
        "$wp$2y$15$abcdefghijklmnopqrstuuWnfkFzFNjFS2VZ3OuoPyby3StPrRBPy",
        "$5$rounds=1000001$roundstoolow$sJYBoaBAtxQ88HYJf1UrM2HuWMkFS7fcMxGeLfvZLDC",
        "$5$rounds=999999999$roundstoolow$sJYBoaBAtxQ88HYJf1UrM2HuWMkFS7fcMxGeLfvZLDC",
        "$P$JzAxmple1lEcVoK.bB10KoHmYHdSHD0",
        "$argon2id$v=19$m=131073,t=1,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc",
        "$argon2id$v=19$m=65536,t=9,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc",
        ("$argon2id$v=19$m=8,t=4294967295,p=1$c29tZXNhbHRzb21lc2FsdA$"
         "fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc"),
        "$argon2id$v=19$m=4294967295,t=4294967295,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMj",
        "$7$zU..../....2Q9obwLhin8qvQl6sisAO/$EQv5OkU2f41A2jMovyYkpquxN.HRTKGU9MQAOjuRLz/",
        "$7$Czzzzz/....2Q9obwLhin8qvQl6sisAO/$EQv5OkU2f41A2jMovyYkpquxN.HRTKGU9MQAOjuRLz/",
        "$7$CU....zzzzz2Q9obwLhin8qvQl6sisAO/$EQv5OkU2f41A2jMovyYkpquxN.HRTKGU9MQAOjuRLz/",
        "$argon2d$v=19$m=2097152,t=1,p=4$++++c2Vhc2FsdC1waW5jaA$X56HQc5tTTkon6FMoUINkILpMmGq4GFD6QlQm2SS+j4",
        "$scrypt$ln=18,r=8,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$scrypt$ln=16,r=8,p=9$++++c2Vhc2FsdC1waW5jaA$XyxMYzmAZ9R3uQcHJAHnqLw31OTto+f7++m+WbAxpKg",
        "$scrypt$ln=64,r=8,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$scrypt$ln=6,r=4294967297,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$scrypt$ln=2,r=262144,p=4$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$scrypt$ln=2,r=3,p=524288$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$bcrypt-sha256$v=2,t=2b,r=15$lIh2SNoMeiAZkrFLr1S6Le$C4HRxedNQUYd8UO.ghiBjHlsUOXaO0G",
        "$pbkdf2$4000001$....c2Vhc2FsdC1waW5jaA$EoJNuyoyQ74dZ3qAb1ZNIBUQowg",
        "pbkdf2_sha256$4000001$Xt0Sm1tWmnwnGm3N8JxPbq$LPgw9P7LbxNY9XgYIPbYNtku/Nbwb4mIcxoyCbb3YL4=",
    };
    for (size_t i = 0; i < sizeof dear / sizeof *dear; i++)
        assert_refused(str_of(dear[i]), ERR_LIMIT, "too expensive");
}

// What crypt(5) calls the cost of yescrypt is a logarithm of its memory: 5 are 16 MiB, 8 are 128 MiB.
static void memory_is_bounded(void **state) {
    (void)state;
    static const char *const prefixes[] = {"$y$", "$gy$", "$7$"};
    static const unsigned most[] = {8, 8, 8};
    char setting[CRYPT_GENSALT_OUTPUT_SIZE], text[2 * CRYPT_GENSALT_OUTPUT_SIZE], hash[SECRET_HASH_SIZE];
    for (size_t i = 0; i < 3; i++) {
        for (unsigned cost = 6; cost <= 11; cost++) {
            assert_non_null(
                crypt_gensalt_rn(prefixes[i], cost, "0123456789abcdef", 16, setting, sizeof setting));
            snprintf(text, sizeof text, "%s$%.43s", setting, "Ysr8vjDDNT2xmGNMI5tAwfcqutL.juHBbgCJNobCgM0");
            if (cost > most[i])
                assert_refused(str_of(text), ERR_LIMIT, "memory");
            else
                read_well(text, hash);
        }
    }
}

// crypt says of a hash that it cannot read what it says when memory is out. So none is taken that it cannot read.
static void what_is_taken_can_be_verified(void **state) {
    (void)state;
    static const char any[] = IMPORTED_HASH_DIGITS "$=,!*:#";
    static const char *const cheap[] = {
        "$y$j5.$ab$Ysr8vjDDNT2xmGNMI5tAwfcqutL.juHBbgCJNobCgM0",
        "$gy$j4/$abcdefg$Jm9vKFITtWiz1lLR4mPV9sruXC/dcqIbuQyzFCTfpJ8",
        "$7$4/..../....2Q9$EQv5OkU2f41A2jMovyYkpquxN.HRTKGU9MQAOjuRLz/",
        "$1$saltsalt$EfVVVbDQAjeoa.OEq4gzc1",
        "$5$rounds=1000$round$sJYBoaBAtxQ88HYJf1UrM2HuWMkFS7fcMxGeLfvZLDC",
        "$2a$04$abcdefghijklmnopqrstuus.6ESlalcU4ypJG0.wbioRfJvB1VyTm",
        "$argon2id$v=19$m=8,t=1,p=1$c29tZXNhbHRzb21lc2FsdA$fLXVIxTZuFuxdYnc6Ozlq5OAz0BMjL7QhAHOgtlS9Bc",
    };
    char text[SECRET_HASH_SIZE], hash[SECRET_HASH_SIZE];
    unsigned taken = 0;
    for (size_t i = 0; i < sizeof cheap / sizeof *cheap; i++) {
        size_t head = strlen(cheap[i]) - 22; // costs and salt; not that it would become dear
        for (size_t at = 3; at < head; at++) {
            for (size_t digit = 0; digit < sizeof any - 1; digit += 3) {
                snprintf(text, sizeof text, "%s", cheap[i]);
                text[at] = any[digit];
                if (imported_hash_read(str_of(text), hash, NULL) != 0) continue;
                if (text[at] != cheap[i][at] && at < 12 && i != 3) continue; // its costs
                taken++;
                if (imported_hash_verify(hash, STR("x")) != 0) fail_msg("%s", text);
            }
        }
    }
    assert_true(taken > 1000);
}

// The address sanitizer gives what was freed again at once: or it would need memory itself when there is none.
const char *__asan_default_options(void); // NOLINT(*-reserved-identifier): its own name for it
const char *__asan_default_options(void) {
    return "quarantine_size_mb=0:thread_local_quarantine_size_kb=0";
}

static void without_memory_nothing_is_said_of_a_password(void **state) {
    (void)state;
    struct rlimit before, now;
    char hash[SECRET_HASH_SIZE];
    for (size_t i = 0; i < KNOWN; i++) {
        if (strncmp(known[i], "$y$", 3) != 0 && strncmp(known[i], "$7$", 3) != 0 &&
            strncmp(known[i], "$argon2", 7) != 0 && strncmp(known[i], "$scrypt$", 8) != 0)
            continue;
        read_well(known[i], hash);
        assert_int_equal(imported_hash_verify(hash, STR(PASSWORD)), 1);
        assert_int_equal(getrlimit(RLIMIT_AS, &before), 0);
        now = (struct rlimit){.rlim_cur = 1, .rlim_max = before.rlim_max};
        assert_int_equal(setrlimit(RLIMIT_AS, &now), 0);
        int right = imported_hash_verify(hash, STR(PASSWORD));
        assert_int_equal(setrlimit(RLIMIT_AS, &before), 0);
        if (right != -1) fail_msg("%s: %d", known[i], right);
        assert_int_equal(imported_hash_verify(hash, STR(PASSWORD)), 1);
    }
}

static void a_password_that_is_too_long_is_wrong_at_once(void **state) {
    (void)state;
    static char word[IMPORTED_HASH_PASSWORD_SIZE];
    char hash[SECRET_HASH_SIZE];
    memset(word, 'a', sizeof word);
    read_well("$6$rounds=1000000$saltstring$NxH9pC6EwBtt3EcENDR3j5h6RPwo/ZzPxowTTSEZF.JfJiFoBT6C/"
              "1hBFgpPF7vVHY3boPXKWkn8MvRpppl0P0",
              hash);
    assert_int_equal(imported_hash_verify(hash, (struct str){word, sizeof word}), 0);
}

static void nobody_types_what_looks_hashed(void **state) {
    (void)state;
    static const char *const typed[] = {"",
                                        "$",
                                        "{}",
                                        "Tulip-4471",
                                        "$1$",
                                        "$100,000 and a new car, please!",
                                        "{curly} braces are my favourite",
                                        "5f4dcc3b5aa765d61d8327deb882cf99",
                                        "$$$$$$$$$$$$$$$$$$$$$$$$$$$$$",
                                        "${HOME}/a/very/long/path/to/somewhere"};
    static const char *const cut[] = {"$P$BzAxmplehashhashhashhash0", "{SSHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=",
                                      "$2y$10$abcdefghijklmnopqrstuuAbCdEfGhIjKl",
                                      "$S$E1234567890123456789012345678901", "{MD5}XrY7u+Ae7tCTyyK7j1rNww=="};
    for (size_t i = 0; i < KNOWN; i++) assert_true(imported_hash_looks_hashed(str_of(known[i])));
    for (size_t i = 0; i < sizeof cut / sizeof *cut; i++)
        assert_true(imported_hash_looks_hashed(str_of(cut[i])));
    for (size_t i = 0; i < sizeof typed / sizeof *typed; i++)
        if (imported_hash_looks_hashed(str_of(typed[i]))) fail_msg("taken for a hash: %s", typed[i]);
}

static void the_default_cost_of_django_is_accepted(void **state) {
    (void)state;
    char hash[SECRET_HASH_SIZE];
    read_well("pbkdf2_sha256$1800000$pepper12$DW88pTy6WxOWMIE3I4CTbHXqQ9Si9W3NAhh/R9TEnTg=", hash);
    assert_int_equal(imported_hash_verify(hash, STR(PASSWORD)), 1);
}

static void malformed_hashes_in_the_formats_of_authelia_are_refused(void **state) {
    (void)state;
    static const char *const malformed[] = {
        "$scrypt$",
        "$scrypt$ln=6,r=8,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQ",
        "$scrypt$ln=0,r=8,p=2$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$scrypt$ln=6,r=8$++++c2Vhc2FsdC1waW5jaA$N+RiBgrnNQ9Yzvj+BRAQH960rI6G3OujhrpJPrifGsk",
        "$argon2d$v=19$m=64,t=3,p=9$++++c2Vhc2FsdC1waW5jaA$X56HQc5tTTkon6FMoUINkILpMmGq4GFD6QlQm2SS+j4",
        "$argon2d$v=19$m=64,t=3,p=4,k=x$++++c2Vhc2FsdC1waW5jaA$X56HQc5tTTkon6FMoUINkILpMmGq4GFD6QlQm2SS+j4",
        "$argon2d$v=19$m=64,t=3,p=4$++++c2Vhc2FsdC1waW5jaA$X56HQc5tTTko",
        "$bcrypt-sha256$2b,4$lIh2SNoMeiAZkrFLr1S6Le$C4HRxedNQUYd8UO.ghiBjHlsUOXaO0G",
        "$bcrypt-sha256$v=2,t=2b,r=3$lIh2SNoMeiAZkrFLr1S6Le$C4HRxedNQUYd8UO.ghiBjHlsUOXaO0G",
        "$bcrypt-sha256$v=2,t=2",
        "$pbkdf2$1000$....c2Vhc2FsdC1waW5jaA$EoJNuyoyQ74dZ3qAb1ZN",
    };
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        assert_refused(str_of(malformed[i]), ERR_INVALID, "set a new password");
}

static int init(void **state) {
    (void)state;
    return secret_init(NULL);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_password_of_every_kind_of_hash_is_right_and_no_other),
        cmocka_unit_test(wordpress_counts_no_blanks_around_a_password),
        cmocka_unit_test(others_vectors_hold),
        cmocka_unit_test(what_others_put_before_a_hash_is_left_out),
        cmocka_unit_test(a_hash_that_is_cut_short_is_refused_wherever_it_is_cut),
        cmocka_unit_test(what_is_no_hash_known_here_is_refused),
        cmocka_unit_test(a_hash_that_costs_too_much_is_refused),
        cmocka_unit_test(memory_is_bounded),
        cmocka_unit_test(what_is_taken_can_be_verified),
        cmocka_unit_test(without_memory_nothing_is_said_of_a_password),
        cmocka_unit_test(a_password_that_is_too_long_is_wrong_at_once),
        cmocka_unit_test(nobody_types_what_looks_hashed),
        cmocka_unit_test(the_default_cost_of_django_is_accepted),
        cmocka_unit_test(malformed_hashes_in_the_formats_of_authelia_are_refused),
    };
    return cmocka_run_group_tests(tests, init, NULL);
}
