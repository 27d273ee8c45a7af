"""A placement in two regions survives the loss of one. The tests of all else about it are in `long`."""

from disasters import at
from two_regions import GENEVA, ORDERS, ZURICH, TwoRegions, topology


def test_one_region_goes_on_alone_and_the_other_gets_its_writes(start_federation, tmp_path):
    site = TwoRegions(start_federation, tmp_path, topology())

    site.lose("zurich")
    site.create("ch/acme/late")

    assert site.record()["aloneIn"] == "geneva"
    assert site.opens(ORDERS, *at(site.federation, GENEVA))

    site.bring_back("zurich")

    assert site.opens("ch/acme/late", *at(site.federation, ZURICH))
