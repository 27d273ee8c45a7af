import Glibc
import ObjectStorage
import TestSupport
import Testing

struct ObjectLocationTests {
    @Test(arguments: [
        ("FILE://Vault/a//b/./c d/", "file://vault/a/b/c%20d"), ("file://vault/", "file://vault/"),
        (
            "s3://keys/é/%25/?region=eu-west-1&endpoint=HTTPS://S3.example:443/",
            "s3://keys/%C3%A9/%25?endpoint=https://s3.example&region=eu-west-1"
        ),
        ("s3://keys?endpoint=http://[::1]:9000", "s3://keys/?endpoint=http://[::1]:9000&region=us-east-1"),
        ("s3://keys?addressing=path&endpoint=https://a", "s3://keys/?endpoint=https://a&region=us-east-1"),
        (
            "s3://keys?addressing=Virtual&endpoint=https://a",
            "s3://keys/?endpoint=https://a&region=us-east-1&addressing=virtual"
        ),
    ])
    func aLocationHasOneText(text: String, canonical: String) throws {
        #expect(try ObjectLocation(parsing: text).description == canonical)
        #expect(try ObjectLocation(parsing: text) == ObjectLocation(parsing: canonical))
    }

    @Test(arguments: [
        ("", "empty"), ("gs://keys/a", "gs://"), ("file://vault", "file://HOST/PATH"), ("file://vault/a/../b", ".."),
        ("file://vault/a%0Ab", "control"), ("/tmp/a\tb", "control"), ("file://vault/%f", "%25"),
        ("s3://keys/a", "endpoint="), ("s3://me:hunter2@keys?endpoint=https://a", "no valid bucket name"),
        ("s3://keys?endpoint=https://me:hunter2@a", "https://HOST"), ("s3://keys?endpoint=https://a:0", "https://HOST"),
        ("s3://keys?endpoint=https://[::1", "https://HOST"), ("s3://keys?endpoint=https://a/b", "https://HOST"),
        ("s3://keys?endpoint=http://s3.example", "loopback"), ("s3://keys?endpoint=http://127.a.example", "loopback"),
        ("s3://keys?endpoint=https://a&endpoint=https://b", "once"), ("s3://keys?endpoint=https://a&region=", "region"),
        ("s3://keys?endpoint=https://a&addressing=dns", "addressing=path"),
        ("s3://keys?endpoint=http://127.0.0.1&addressing=virtual", "requires a host name"),
        ("s3://My_Keys?endpoint=https://a&addressing=virtual", "addressing=path"),
    ])
    func aMistakeIsNamedAndNoPasswordRepeated(text: String, cause: String) throws {
        let error = try #require(#expect(throws: ObjectStoreError.self) { try ObjectLocation(parsing: text) })
        #expect(error.description.contains(cause) && !error.description.contains("hunter2"))
    }

    @Test func aLinkDoesNotHideWhereADirectoryIs() throws {
        let folder = try TemporaryFolder()
        try #require(mkdir("\(folder.path)/real", 0o700) == 0 && symlink("real", "\(folder.path)/link") == 0)
        let real = try ObjectLocation(parsing: "\(folder.path)/real")
        let below = try ObjectLocation(parsing: "\(folder.path)/link/../link/not yet")
        #expect(real.isDirectory && real.contains(below) && real.contains(real) && !below.contains(real))
        #expect(try ObjectLocation(parsing: below.description) == below)
        #expect(try !real.contains(ObjectLocation(parsing: "\(folder.path)/really")))
        #expect(try ObjectLocation(parsing: ".").contains(ObjectLocation(parsing: "not/there")))

        let foreign = try ObjectLocation(parsing: "file://another.example\(folder.path)/real")
        #expect(!real.contains(foreign))
        #expect(throws: ObjectStoreError.self) { try foreign.open() }
    }

    @Test func aBucketOfAnotherServerIsAnotherPlace() throws {
        let ours = try ObjectLocation(parsing: "s3://keys/a?endpoint=https://eu.example")
        #expect(try ours.contains(ObjectLocation(parsing: "s3://keys/a/b?endpoint=https://eu.example&region=r")))
        #expect(
            try ours.contains(ObjectLocation(parsing: "s3://keys/a?endpoint=https://eu.example&addressing=virtual")))
        #expect(try !ours.contains(ObjectLocation(parsing: "s3://keys/a/b?endpoint=https://us.example")))
        #expect(try !ours.contains(ObjectLocation(parsing: "s3://other/a/b?endpoint=https://eu.example")))
        #expect(throws: ObjectStoreError.self) { try ours.open(environment: [:]) }
    }
}
