// Reads the CBOR (RFC 8949) in which Redis 8.8 saves a document.
//
// Vocabulary   A *typed array* is a tag of RFC 8746 with a string of little-endian numbers. Redis
//              adds the tag 65536 for bfloat16. The reals of the array get the digits with which
//              Redis prints it.
// Threads      None.
// Failure      Anything that JSON cannot express is an error, and so is an indefinite length.
#pragma once

#include "base/hash.h"
#include "base/result.h"
#include "data/documents/document.h"

namespace banyan::documents {

Result<Document> read_cbor(Bytes input, const HashSecret& secret);

}  // namespace banyan::documents
